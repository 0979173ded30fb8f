// The example's login. It asks for no password, which is why the server listens only on loopback. A real app
// takes its tokens from its own login service, and gives the daemon that service's public keys.
import { generateKeyPairSync, sign } from 'node:crypto';

const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString('base64url');

export class Login {
  readonly issuer = 'syncline-board';
  readonly audience = 'syncline';
  readonly #keys = generateKeyPairSync('ec', { namedCurve: 'P-256' });

  /** Returns the JSON Web Key Set with which the daemon checks tokens. */
  keySet(): string {
    return JSON.stringify({ keys: [this.#keys.publicKey.export({ format: 'jwk' })] });
  }

  /** Returns a JWT for ten minutes. The page renews it on the open link. */
  token(user: string): string {
    const claims = {
      iss: this.issuer,
      aud: this.audience,
      sub: user,
      exp: Math.floor(Date.now() / 1000) + 600,
    };
    const signed = `${encode({ alg: 'ES256', typ: 'JWT' })}.${encode(claims)}`;
    const signature = sign('sha256', Buffer.from(signed), {
      key: this.#keys.privateKey,
      dsaEncoding: 'ieee-p1363',
    });
    return `${signed}.${signature.toString('base64url')}`;
  }
}
