/** An OpenID Connect provider on loopback with a certificate of its own, for people who are made up by their tests. */
import { generateKeyPairSync } from "node:crypto";
import { createServer, request } from "node:https";
import type { AddressInfo } from "node:net";
import { Provider } from "oidc-provider";
import { createKeyAndCsr } from "#platform/pki/board-key.ts";
import { createFleetAuthority, openFleetAuthority } from "#platform/pki/fleet-authority.ts";

export interface Person {
  readonly sub: string;
  readonly [claim: string]: unknown;
}

export interface SignInProviderOptions {
  readonly address?: string;
  readonly port?: number;
  readonly people: readonly Person[];
}

/** Programs that people sign in with, by their ids, which are also the audiences of their tokens. */
const clients = ["kubernetes", "photos"];
const grantType = "password";

export class SignInProvider {
  readonly caPem: string;
  readonly issuer: string;
  readonly #people: readonly Person[];
  readonly #server: ReturnType<typeof createServer>;
  #answer: ReturnType<Provider["callback"]>;

  private constructor(
    server: ReturnType<typeof createServer>,
    issuer: string,
    caPem: string,
    people: readonly Person[],
  ) {
    this.#server = server;
    this.issuer = issuer;
    this.caPem = caPem;
    this.#people = people;
    this.#answer = this.#withNewKey();
    server.on("request", (request, response) => this.#answer(request, response));
  }

  static async open({ address = "127.0.0.1", port = 0, people }: SignInProviderOptions): Promise<SignInProvider> {
    const authority = openFleetAuthority(await createFleetAuthority("sign-in"));
    const { keyPem, csrPem } = await createKeyAndCsr("provider");
    const cert = await authority.signBoard({ csrPem, fleet: "sign-in", node: "provider", address });
    const server = createServer({ cert, key: keyPem });
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(port, address, resolve);
    });
    const { port: taken } = server.address() as AddressInfo;
    return new SignInProvider(server, `https://${address}:${taken}`, authority.caPem, people);
  }

  /** The ID token that a person gets for a client, as by `kubectl oidc-login get-token --grant-type=password`. */
  signIn(sub: string, client = "kubernetes"): Promise<string> {
    const body = new URLSearchParams({ grant_type: grantType, client_id: client, username: sub }).toString();
    const headers = { "content-type": "application/x-www-form-urlencoded" };
    return new Promise((resolve, reject) => {
      const asked = request(`${this.issuer}/token`, { method: "POST", ca: this.caPem, headers }, async (response) => {
        const answer = Buffer.concat(await response.toArray()).toString();
        if (response.statusCode === 200) resolve(JSON.parse(answer).id_token);
        else reject(new Error(`the provider refused: ${answer}`));
      });
      asked.on("error", reject);
      asked.end(body);
    });
  }

  /** From now on tokens are signed by a new key, and the old one is withdrawn. */
  changeKey(): void {
    this.#answer = this.#withNewKey();
  }

  /** The provider cannot be reached from now on. */
  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #withNewKey(): ReturnType<Provider["callback"]> {
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
    const provider = new Provider(this.issuer, {
      jwks: { keys: [{ ...privateKey.export({ format: "jwk" }), use: "sig", alg: "RS256" }] },
      clients: clients.map((id) => ({
        client_id: id,
        token_endpoint_auth_method: "none",
        grant_types: [grantType],
        response_types: [],
        redirect_uris: [],
      })),
      claims: { openid: ["sub", "name", "email", "email_verified", "groups", "site"] },
      conformIdTokenClaims: false,
      ttl: { IdToken: 600 },
      features: { devInteractions: { enabled: false } },
    });
    provider.registerGrantType(
      grantType,
      async (ctx) => {
        const person = this.#people.find(({ sub }) => sub === ctx.oidc.params["username"]);
        const token = new provider.IdToken({ ...person }, { ctx });
        token.scope = "openid";
        ctx.body = { id_token: await token.issue({ use: "idtoken" }), token_type: "Bearer", access_token: "unused" };
      },
      ["username"],
    );
    return provider.callback();
  }
}
