/** An OpenID Connect provider on loopback. Its login page admits whoever `person` describes. */
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { reservePorts } from "./ports.ts";

export interface Claims {
  sub: string;
  name?: string;
  preferred_username?: string;
}

/** The client id of the console, and the audience of all tokens. */
export const CLIENT_ID = "skep";

const LIFETIME_S = 3_600;

const encoded = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64url");

export class OidcProvider {
  person: Claims | undefined;
  private readonly keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
  /** The claims for each authorization code. */
  private readonly logins = new Map<string, Claims & { nonce: string | null }>();
  private readonly server = createServer((request, response) => {
    this.respond(request, response).catch((error) => response.writeHead(400).end(String(error)));
  });

  private constructor(readonly issuer: string) {}

  static async start(): Promise<OidcProvider> {
    const [port] = await reservePorts(1);
    const provider = new OidcProvider(`http://127.0.0.1:${port}`);
    await once(provider.server.listen(port, "127.0.0.1"), "listening");
    return provider;
  }

  async stop(): Promise<void> {
    this.server.close().closeAllConnections();
    await once(this.server, "close");
  }

  token(claims: Claims): string {
    const iat = Math.floor(Date.now() / 1_000);
    const payload = { iss: this.issuer, aud: CLIENT_ID, iat, exp: iat + LIFETIME_S, ...claims };
    const signed = `${encoded({ alg: "RS256", typ: "JWT", kid: "one" })}.${encoded(payload)}`;
    const signature = sign("sha256", Buffer.from(signed), this.keys.privateKey);
    return `${signed}.${signature.toString("base64url")}`;
  }

  private async respond(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { issuer } = this;
    const { pathname, searchParams: query } = new URL(request.url ?? "", issuer);
    const json = (body: object) =>
      response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(body));
    switch (pathname) {
      case "/.well-known/openid-configuration":
        return json({
          issuer,
          jwks_uri: `${issuer}/keys`,
          authorization_endpoint: `${issuer}/login`,
          token_endpoint: `${issuer}/token`,
        });
      case "/keys": {
        const key = this.keys.publicKey.export({ format: "jwk" });
        return json({ keys: [{ ...key, use: "sig", kid: "one" }] });
      }
      case "/login": {
        if (!this.person) throw new Error("nobody is logging in");
        const code = randomUUID();
        this.logins.set(code, { ...this.person, nonce: query.get("nonce") });
        const result = new URLSearchParams({ code, state: query.get("state") ?? "" });
        return response
          .writeHead(302, { location: `${query.get("redirect_uri")}?${result}` })
          .end();
      }
      case "/token": {
        const claims = this.logins.get(new URLSearchParams(await text(request)).get("code") ?? "");
        if (!claims) throw new Error("unknown authorization code");
        const token = this.token(claims);
        return json({
          token_type: "Bearer",
          expires_in: LIFETIME_S,
          access_token: token,
          id_token: token,
        });
      }
      default:
        throw new Error(`unknown path ${pathname}`);
    }
  }
}
