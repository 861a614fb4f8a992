import { expect } from 'chai';
import { createRequire } from 'node:module';
import { openApiOf } from '../../../src/server/http/openapi.js';
import { services } from '../../../src/service/registry.js';

type Validator = new () => {
  validate(document: object): Promise<{ valid: boolean; errors?: unknown }>;
};

const require = createRequire(import.meta.url);
const { Validator } = require('@seriousme/openapi-schema-validator') as {
  readonly Validator: Validator;
};

describe('the OpenAPI document', () => {
  const validator = new Validator();

  it('is one, of version 3.1, for each service that is shipped', async () => {
    expect(services.size).to.be.greaterThan(2);
    for (const [name, service] of services) {
      const document = JSON.parse(JSON.stringify(openApiOf(service))) as {
        paths: Record<string, unknown>;
      };
      const { valid, errors } = await validator.validate(document);
      expect(valid, `${name}: ${JSON.stringify(errors)}`).to.equal(true);
      for (const { name: operation, kind } of service.operations) {
        expect(document.paths).to.have.property(`/v1/${kind}/${operation}`);
      }
    }
  });

  it('would not pass with a mistake in it', async () => {
    const [service] = services.values();
    if (service === undefined) throw new Error('no service');
    const { valid } = await validator.validate({ ...openApiOf(service), paths: 7 });
    expect(valid).to.equal(false);
  });
});
