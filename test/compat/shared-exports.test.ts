/** A module can export all names of several entry points. JavaScript drops a name that means two things. */

import { expect } from 'chai';

for (const [host, entries] of Object.entries({
  library: 'index offline-node device-node kysely react testing',
  'browser-library': 'browser offline-browser device-browser kysely react',
})) {
  describe(`the entry points of the ${host}`, () => {
    it('share a name only for one value', async () => {
      const values = new Map<string, unknown>();
      for (const entry of entries.split(' ')) {
        const loaded = (await import(`../../src/${host}/${entry}.js`)) as object;
        for (const [name, value] of Object.entries(loaded)) {
          expect(value, `${name} of ${entry}`).to.equal(values.get(name) ?? value);
          values.set(name, value);
        }
      }
      expect([...values.keys()]).to.include('fileUrl');
    });
  });
}
