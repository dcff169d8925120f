/** An HTTP proxy with a password. It reaches only the servers of its routes, and resolves no name. */
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { listen } from "#test/support/capabilities/images/board/test-registry.ts";

export const proxyPassword = "p@ss-0f-proxy";
const challenge = 'Basic realm="farm"';

export class TestProxy implements Disposable {
  host = "";
  /** The method and the target of each request with the right password. */
  readonly asked: string[] = [];
  /** The real `address:port` for each `name:port`. */
  readonly routes = new Map<string, string>();
  readonly #tunnels = new Set<Duplex>();
  readonly #server = createServer((asked, response) => this.#forward(asked, response)).on("connect", (asked, socket) =>
    this.#tunnel(asked, socket),
  );

  static async start(address?: string): Promise<TestProxy> {
    const proxy = new TestProxy();
    proxy.host = await listen(proxy.#server, address);
    return proxy;
  }

  get url(): string {
    return `http://farm:${encodeURIComponent(proxyPassword)}@${this.host}`;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
    for (const socket of this.#tunnels) socket.destroy();
  }

  /** Returns the server for a request, or the status that refuses it. */
  #route({ method, url, headers }: IncomingMessage, target: string): { host: string; port: number } | number {
    if (headers["proxy-authorization"] !== `Basic ${btoa(`farm:${proxyPassword}`)}`) return 407;
    this.asked.push(`${method} ${url}`);
    const [host, port] = this.routes.get(target)?.split(":") ?? [];
    return host === undefined ? 502 : { host, port: Number(port) };
  }

  #forward(asked: IncomingMessage, response: ServerResponse): void {
    const { hostname, port, pathname, search } = new URL(asked.url ?? "");
    const server = this.#route(asked, `${hostname}:${port || 80}`);
    if (typeof server === "number") {
      response.writeHead(server, { "proxy-authenticate": challenge }).end();
      return;
    }
    const options = { ...server, method: asked.method, path: pathname + search, headers: asked.headers, agent: false };
    const sent = request(options, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    asked.pipe(sent.on("error", () => response.destroy()));
  }

  #tunnel(asked: IncomingMessage, client: Duplex): void {
    this.#tunnels.add(client.on("error", () => {}));
    const server = this.#route(asked, asked.url ?? "");
    if (typeof server === "number") {
      client.end(`HTTP/1.1 ${server} Refused\r\nproxy-authenticate: ${challenge}\r\nconnection: close\r\n\r\n`);
      return;
    }
    const far = connect(server, () => {
      client.write("HTTP/1.1 200 OK\r\n\r\n");
      client.pipe(far).pipe(client);
    });
    this.#tunnels.add(far.on("error", () => client.destroy()));
  }
}
