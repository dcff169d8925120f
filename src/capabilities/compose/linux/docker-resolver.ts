/**
 * Answers the queries that Compose services send to 127.0.0.11, the address of Docker's resolver. Their names have no
 * domain, so the answer depends on the pod that asks. Imported when first needed.
 */
import { createSocket, type RemoteInfo, type Socket } from "node:dgram";
import { once } from "node:events";
import { AUTHORITATIVE_ANSWER, decode, encode, RECURSION_AVAILABLE, RECURSION_DESIRED } from "dns-packet";
import type { NetworkPod } from "#agent/ports/network.ts";
import type { Endpoint } from "#network/render/rule-table.ts";
import { runInShell } from "#platform/host/command-shell.ts";
import { enterNetwork } from "#platform/host/network/pod-links.ts";

const dockerAddress = "127.0.0.11";
/** The same after each start, because nginx keeps its socket, and the kernel keeps that socket's translation. */
export const resolverPort = 10_057;
const ttlSeconds = 5;
const forwardMsMax = 10_000;
const forwardsMax = 64;

export interface ResolverOptions {
  readonly listener: Endpoint;
  /** The fleet's name server, for all other names. */
  readonly nameServer: Endpoint;
  /** The addresses of a service, by its name in lower case. Undefined if `client` is no pod that may ask. */
  findAddresses(client: string, name: string): readonly string[] | undefined;
}

export class DockerResolver {
  readonly #socket: Socket;
  readonly #options: ResolverOptions;
  /** One socket for each query that waits for the fleet's name server. */
  readonly #forwards = new Set<Socket>();

  /** Rejects if the port is taken. */
  static async open(options: ResolverOptions): Promise<DockerResolver> {
    const socket = createSocket("udp4");
    try {
      await once(socket.bind(options.listener.port, options.listener.address), "listening");
    } catch (error) {
      socket.close();
      throw error;
    }
    return new DockerResolver(socket, options);
  }

  private constructor(socket: Socket, options: ResolverOptions) {
    this.#socket = socket;
    this.#options = options;
    // A lost datagram is harmless: clients ask again.
    socket.on("error", () => {});
    socket.on("message", (query, client) => {
      try {
        this.#answer(query, client);
      } catch {
        // The bytes are no DNS message.
      }
    });
  }

  /** Leads 127.0.0.11 of the pod here. A socket at that address would keep a name server in the pod from port 53. */
  async attach({ netns, address }: NetworkPod): Promise<void> {
    const { listener, nameServer } = this.#options;
    // With a source on the loopback, the packets could not leave the pod.
    const route = ["local", dockerAddress, "dev", "lo", "src", address, "table", "local"];
    await runInShell([...enterNetwork(netns), "ip", "route", "replace", ...route]);
    const table = `table ip bramble-resolver {
}
delete table ip bramble-resolver
table ip bramble-resolver {
	chain output {
		type nat hook output priority -100; policy accept;
		ip daddr ${dockerAddress} udp dport 53 dnat to ${listener.address}:${listener.port}
		ip daddr ${dockerAddress} tcp dport 53 dnat to ${nameServer.address}:${nameServer.port}
	}
}
`;
    await runInShell([...enterNetwork(netns), "nft", "-f", "-"], table);
  }

  close(): void {
    for (const forward of this.#forwards) this.#endForward(forward);
    this.#socket.close();
  }

  #answer(query: Buffer, client: RemoteInfo): void {
    const { type, id, flags = 0, questions: [question] = [] } = decode(query);
    if (type !== "query" || question === undefined) return;
    const { name } = question;
    const addresses = this.#options.findAddresses(client.address, name.toLowerCase());
    if (addresses === undefined) return;
    if (addresses.length === 0) {
      this.#forward(query, client);
      return;
    }
    const reply = encode({
      type: "response",
      id,
      flags: (flags & RECURSION_DESIRED) | RECURSION_AVAILABLE | AUTHORITATIVE_ANSWER,
      questions: [question],
      answers:
        question.type === "A" ? addresses.map((data) => ({ name, type: "A" as const, ttl: ttlSeconds, data })) : [],
    });
    this.#socket.send(reply, client.port, client.address);
  }

  #forward(query: Buffer, client: RemoteInfo): void {
    // The oldest query gives way, so that names without an answer cannot block the others.
    const [oldest] = this.#forwards;
    if (oldest !== undefined && this.#forwards.size >= forwardsMax) this.#endForward(oldest);
    const forward = createSocket("udp4");
    this.#forwards.add(forward);
    const timer = setTimeout(() => this.#endForward(forward), forwardMsMax);
    forward.once("close", () => clearTimeout(timer));
    forward.on("error", () => this.#endForward(forward));
    forward.once("message", (reply) => {
      this.#socket.send(reply, client.port, client.address);
      this.#endForward(forward);
    });
    // A connected socket takes no answer from another host.
    const { address, port } = this.#options.nameServer;
    forward.connect(port, address, (error?: Error) => {
      if (error === undefined && this.#forwards.has(forward)) forward.send(query);
      else this.#endForward(forward);
    });
  }

  #endForward(forward: Socket): void {
    if (this.#forwards.delete(forward)) forward.close();
  }
}
