import { expect } from 'chai';
import { createRequire } from 'node:module';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { z } from 'zod';
import { kv } from '../../../src/services/kv/kv.js';
import { openApiOf } from '../../../src/server/http/openapi.js';
import { services } from '../../../src/services/registry.js';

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

  it('resolves recursive arguments from the top of the document', async () => {
    const tree: z.ZodType = z.object({
      data: z.json(),
      label: z.string().meta({ id: 'a/b' }),
      children: z.lazy(() => z.array(tree)),
    });
    const document = openApiOf({ ...kv, schemaOf: () => z.toJSONSchema(tree) });
    expect(await validator.validate(document)).to.deep.equal({ valid: true });
    const accepts = new Ajv2020({ strict: false }).addSchema(document, 'api').compile({
      $ref: 'api#/paths/~1v1~1update~1set/post/requestBody/content/application~1json/schema',
    });
    const leaf = { data: { a: [1] }, label: '', children: [] };
    expect(accepts({ ...leaf, children: [leaf] })).to.equal(true);
    expect(accepts({ ...leaf, children: [{ ...leaf, label: 7 }] })).to.equal(false);
    expect(document).to.have.nested.property('components.securitySchemes.token.scheme', 'bearer');
  });

  it('would not pass with a mistake in it', async () => {
    const [service] = services.values();
    if (service === undefined) throw new Error('no service');
    const { valid } = await validator.validate({ ...openApiOf(service), paths: 7 });
    expect(valid).to.equal(false);
  });
});
