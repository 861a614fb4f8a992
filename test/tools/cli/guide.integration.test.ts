/** The way of a new user, from an empty folder to a service that replicas keep. */

import { GuideReader } from './guide-reader.js';

describe('chapter 8 of the guide', function () {
  this.timeout(180_000);

  it('does what it says, command by command', async () => {
    const reader = new GuideReader();
    try {
      await reader.follow('docs/start/first-service.md');
    } finally {
      await reader.close();
    }
  });
});
