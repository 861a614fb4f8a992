/** The handshake of a branch with a credential, and the tokens that such a branch accepts (rules M3, M5, M7). */

import { expect } from 'chai';
import { decodeProtectedHeader, jwtVerify, SignJWT } from 'jose';
import type { HearsayError } from '../../../src/base/errors.js';
import type { Name } from '../../../src/base/ids.js';
import {
  type BranchCredential,
  credentialText,
  readCredential,
} from '../../../src/platform/access/branch/credential.js';
import { BranchDoor } from '../../../src/platform/access/branch/door.js';
import { BranchTransport } from '../../../src/platform/access/branch/transport.js';
import { successionLine } from '../../../src/platform/access/branch/key-succession.js';
import { KeyedTransport } from '../../../src/platform/access/keyed-transport.js';
import {
  announcing,
  KnownOffice,
  readOfficeIdentity,
} from '../../../src/platform/access/branch/office-keys.js';
import {
  drawSecret,
  keyOf,
  readKeys,
  type SharedKey,
} from '../../../src/platform/access/shared-keys.js';
import {
  endOf,
  makeToken,
  readToken,
  readTokenKeys,
  type TokenKeys,
} from '../../../src/platform/access/tokens.js';
import { KeptFile } from '../../../src/platform/files/kept-file.js';
import type { Connection } from '../../../src/platform/ports/transport.js';
import { messageIn } from '../../../src/platform/access/key-exchange.js';
import { MemoryWorld } from '../transport/memory-world.js';

const SHOP = 'shop-1' as Name;
const [FIRST, SECOND, THIRD] = [0, 1, 2].map(() => keyOf(drawSecret())) as [
  SharedKey,
  SharedKey,
  SharedKey,
];

const newCredential = (secret = drawSecret()): BranchCredential =>
  readCredential(credentialText(SHOP, secret, [FIRST]), 'shop-1.key');

function keyFile(...lines: string[]) {
  const text = lines.join('\n');
  return { ...readTokenKeys(text, 'cluster.key'), ...readOfficeIdentity(text, 'cluster.key') };
}

/** One member, and one enrolled shop. */
class Scene {
  readonly world = new MemoryWorld();
  readonly secret = drawSecret();
  credential = newCredential(this.secret);
  readonly enrolled = new Map([[SHOP, this.credential.pair.publicKey]]);
  readonly office = new KnownOffice(
    new KeptFile(null),
    () => this.credential,
    () => {},
  );
  file = keyFile(FIRST.secret);
  readonly admitted: Connection[] = [];
  /** The frames of the shop's latest connection, and whether that connection has ended. */
  sent: Uint8Array[] = [];
  hasEnded = false;

  async open(): Promise<this> {
    const { scheduler, network } = this.world;
    const announcement = announcing(
      () => this.file,
      () => this.file,
    );
    const branches = new BranchDoor({ scheduler, announcement, credentials: () => this.enrolled });
    const member = new KeyedTransport({
      ...{ inner: network.transport('office'), scheduler, name: 'office' as Name },
      ...{ keys: () => this.file.keys, guards: true, branches },
    });
    await member.listen({
      address: 'office:7200',
      onConnection: (each) => this.admitted.push(each),
    });
    return this;
  }

  /** Resolves with the reason of a refusal, or with `connected`. */
  async dial(): Promise<string> {
    const { scheduler, network } = this.world;
    const plain = network.transport(SHOP);
    const dial = async (address: string): Promise<Connection> => {
      const connection = await plain.dial(address);
      const send = connection.send.bind(connection);
      this.sent = [];
      connection.send = (frame) => {
        this.sent.push(frame);
        send(frame);
      };
      return connection;
    };
    const shop = new BranchTransport({
      ...{ inner: { dial, listen: (init) => plain.listen(init) }, scheduler, name: SHOP },
      ...{ credential: () => this.credential, office: this.office, guards: true },
    });
    let outcome = 'no answer';
    void shop.dial('office:7200').then((connection) => {
      outcome = 'connected';
      this.hasEnded = false;
      connection.onClose = () => void (this.hasEnded = true);
      connection.onFrame = (frame) => {
        const message = messageIn(frame);
        if (message?.kind === 'rejected') outcome = `${message.code}: ${message.message}`;
      };
    });
    await this.world.passMs(100);
    return outcome;
  }

  get tokenKeys(): TokenKeys {
    const { tokens, revoked } = this.office.keys;
    return { keys: [], office: tokens, revoked };
  }
}

const tokenOf = (
  key: SharedKey,
  role: 'user' | 'admin' = 'user',
  lifeMs = 60_000,
): Promise<string> => makeToken(key, { user: 'till', role, untilMs: Date.now() + lifeMs }, 'id-1');

const verdict = (keys: TokenKeys, token: string): Promise<string> =>
  readToken(keys, token).then(
    ({ user }) => user,
    (error: HearsayError) => `${error.code}: ${error.message}`,
  );

describe("a branch's credential", () => {
  let scene: Scene;

  beforeEach(async () => {
    scene = await new Scene().open();
  });

  it('admits its branch, and marks the connection', async () => {
    expect(await scene.dial()).to.equal('connected');
    const { publicKey } = scene.credential.pair;
    expect(scene.admitted.map(({ credential }) => credential)).to.deep.equal([
      { branch: SHOP, publicKey },
    ]);
  });

  it('needs an enrolment, even if it was made with the cluster key', async () => {
    scene.credential = newCredential();
    expect(await scene.dial()).to.match(/^UNAUTHORIZED: .* is revoked or unknown: "hearsay enrol/);
    expect(scene.admitted).to.deep.equal([]);
  });

  it('needs the secret, because every branch knows all public keys', async () => {
    const { publicKey } = scene.credential.pair;
    const other = newCredential();
    scene.credential = { ...other, pair: { ...other.pair, publicKey } };
    expect(await scene.dial()).to.match(/^UNAUTHORIZED: .* does not have it/);
    expect(scene.admitted).to.deep.equal([]);
  });

  it('cannot be replayed', async () => {
    await scene.dial();
    const answers: unknown[] = [];
    void scene.world.network
      .transport('stranger')
      .dial('office:7200')
      .then((connection) => {
        connection.onFrame = (frame) => answers.push(messageIn(frame)?.kind);
        for (const frame of scene.sent) connection.send(frame);
      });
    await scene.world.passMs(100);
    expect(answers).to.deep.equal([undefined, 'rejected']);
    expect(scene.admitted).to.have.length(1);
  });

  it('trusts no office whose key is unknown, or is signed by an unknown key', async () => {
    const forged = successionLine(SECOND, THIRD).split(' ');
    forged[5] = scene.credential.office[0] ?? '';
    scene.file = keyFile(successionLine(SECOND, THIRD), forged.join(' '), THIRD.secret);
    expect(scene.file.successions).to.have.length(2);
    expect(await scene.dial()).to.match(
      /^UNAUTHORIZED: office has no cluster key that this branch knows/,
    );
    expect(scene.tokenKeys.office).to.deep.equal([]);
  });

  it('follows two rotations that it has missed, and then trusts the deleted keys no more', async () => {
    await scene.dial();
    scene.file = keyFile(
      successionLine(FIRST, SECOND),
      successionLine(SECOND, THIRD),
      THIRD.secret,
    );
    expect(await scene.dial()).to.equal('connected');
    expect(await verdict(scene.tokenKeys, await tokenOf(THIRD))).to.equal('till');
    expect(await verdict(scene.tokenKeys, await tokenOf(FIRST))).to.include('does not accept');
    scene.file = keyFile(FIRST.secret);
    expect(await scene.dial()).to.include('no cluster key that this branch knows');
  });

  it('is no key file, and a key file is no credential', () => {
    const text = credentialText(SHOP, drawSecret(), [FIRST]);
    expect(text).not.to.include(FIRST.secret);
    expect(() => readKeys(text, 'shop-1.key')).to.throw('signs no token');
    for (const broken of [FIRST.secret, text.slice(0, -10), text.replace(SHOP + ' ', 'Shop ')])
      expect(() => readCredential(broken, 'shop-1.key')).to.throw('copy the whole file');
    expect(readCredential(text.replaceAll('\n', '\r\n'), 'shop-1.key').branch).to.equal(SHOP);
  });

  describe('and tokens', () => {
    beforeEach(() => scene.dial());

    it("accepts the office's token, which an earlier release accepts too", async () => {
      const token = await tokenOf(FIRST, 'admin');
      expect(await readToken(scene.tokenKeys, token)).to.include({
        user: 'till',
        isAdministrator: true,
      });
      await jwtVerify(token, Buffer.from(FIRST.secret), { algorithms: ['HS256'] });
      expect(await verdict(scene.tokenKeys, await tokenOf(FIRST, 'user', -5000))).to.include(
        'expired',
      );
    });

    it('signs no token that a site accepts, with anything that the branch holds', async () => {
      const real = await tokenOf(FIRST);
      const [header, , signature] = real.split('.');
      const [, payload] = (await tokenOf(SECOND, 'admin')).split('.');
      const { office, tokens } = scene.office.keys;
      const held = [scene.secret, ...office, ...tokens.map(({ publicKey }) => publicKey)];
      const forged = await Promise.all(
        held.map((secret) => tokenOf({ id: FIRST.id, secret }, 'admin')),
      );
      for (const token of [...forged, `${header}.${payload}.${signature}`]) {
        expect(decodeProtectedHeader(token).kid).to.equal(FIRST.id);
        for (const site of [scene.file, scene.tokenKeys])
          expect(await verdict(site, token)).to.match(/^UNAUTHORIZED: .*signature/);
      }
    });

    it('asks for a new token in place of one from an earlier release', async () => {
      const old = await new SignJWT({ sub: 'till', aud: 'hearsay', jti: 'id-1' })
        .setProtectedHeader({ alg: 'HS256', kid: FIRST.id })
        .setExpirationTime('1h')
        .sign(Buffer.from(FIRST.secret));
      expect(await verdict(scene.file, old)).to.equal('till');
      expect(await verdict(scene.tokenKeys, old)).to.include('make a new token');
    });

    it('learns of a revoked token through a new connection', async () => {
      const admitted = await readToken(scene.tokenKeys, await tokenOf(FIRST));
      await scene.world.passMs(2000);
      expect([scene.hasEnded, endOf(admitted, scene.tokenKeys, 0)]).to.deep.equal([false, null]);
      scene.file = keyFile(FIRST.secret, 'revoked id-1 9999999999');
      await scene.world.passMs(1100);
      expect(scene.hasEnded).to.equal(true);
      await scene.dial();
      expect(endOf(admitted, scene.tokenKeys, 0)?.message).to.include('was revoked');
    });
  });
});
