/** The local TCP ports of a command that forwards connections. They are closed together. */
import { once } from "node:events";
import { type AddressInfo, createServer, type Server, type Socket } from "node:net";
import { joinHostAndPort } from "#lib/endpoint.ts";
import { messageOf, UsageError } from "#lib/errors.ts";

export class LocalListeners implements Disposable {
  readonly #servers: Server[] = [];

  /** Listens on `port`, or on any free one for 0, and returns the port. Throws `UsageError`. */
  async listen(address: string, port: number, serve: (socket: Socket) => void): Promise<number> {
    const server = createServer({ allowHalfOpen: true }, serve);
    this.#servers.push(server);
    await once(server.listen(port, address), "listening").catch((cause: unknown) => {
      const problem = `cannot listen on ${joinHostAndPort(address, port)} (${messageOf(cause)})`;
      throw new UsageError(`${problem}: choose another local port, or 0 for any free one`, { cause });
    });
    return (server.address() as AddressInfo).port;
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
  }
}
