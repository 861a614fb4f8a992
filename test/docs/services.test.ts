import { expect } from 'chai';
import { hungry, kv, movies } from '../../src/index.js';
import { tableRows } from './pages.js';

describe('docs/reference/built-in-services.md', () => {
  for (const service of [movies, kv, hungry]) {
    it(`lists every operation of ${service.name} with its arguments and ordering`, () => {
      const declared = service.operations.map((operation) => {
        const words = operation.arguments.map(({ name, required }) =>
          required ? `${name}=` : `[${name}=]`,
        );
        const call = [operation.name, ...words].join(' ');
        return [`\`${call}\``, operation.ordering ?? 'query', operation.administrator];
      });
      const listed = tableRows('docs/reference/built-in-services.md', service.name).map(
        ([call, kind, effect = '']) => [call, kind, effect.endsWith('administrator only')],
      );
      expect(listed).to.have.deep.members(declared);
    });
  }
});
