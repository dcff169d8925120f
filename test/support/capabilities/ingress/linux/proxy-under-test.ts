/** A real proxy on a loopback address, with small HTTP servers as pods. */

import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import {
  createServer,
  type IncomingHttpHeaders,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from "node:http";
import { request as requestTls } from "node:https";
import { type AddressInfo, connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Ingress, ingressResource } from "#api/kinds/networking/ingress.ts";
import type { IngressClass } from "#api/kinds/networking/ingress-class.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import type { BoardService } from "#api/services/board-service.ts";
import type { SecretData } from "#capabilities/ingress/board/proxy-plan.ts";
import { type ProxyPlan, planProxy } from "#capabilities/ingress/board/proxy-plan.ts";
import { ingressKey } from "#capabilities/ingress/contract/ingress-routes.ts";
import { IngressProxy, type ProxyState, removeIngressProxy } from "#capabilities/ingress/linux/ingress-proxy.ts";
import { proxyPaths } from "#capabilities/ingress/linux/proxy-process.ts";
import { queryWorkerPid } from "#capabilities/ingress/linux/proxy-socket.ts";
import { delay } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { anEndpoint, aService } from "#test/support/capabilities/names/board/services.ts";
import { partContext } from "#test/support/lib/part-context.ts";
import { fleetAddress, TestNames } from "./test-names.ts";

const port = { name: "http", protocol: "TCP", port: 80 } as const;
const maxHeaderSize = 1 << 20;

/** An Ingress of the namespace `default`; of several the first is the oldest. */
export function anIngress(name: string, spec: object, annotations: Readonly<Record<string, string>> = {}): Ingress {
  return parseOrRefuse(ingressResource, { metadata: { name, namespace: "default", annotations }, spec });
}

export const toService = (name: string) => ({ service: { name, port: { number: 80 } } });

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Annotations with the prefix of ingress-nginx. */
export const nginx = (settings: Readonly<Record<string, string>>) =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [`nginx.ingress.kubernetes.io/${name}`, value]));

/** The request as the pod got it; only the status where no pod has answered. */
export const seenByPod = ({ status, body }: Answer) => (status === 200 ? JSON.parse(body) : { status });

export interface AskOptions {
  readonly path?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly method?: string;
  readonly body?: string;
  readonly tls?: boolean;
  /** The proxy's address. */
  readonly address?: string;
}

export interface ServeOptions {
  /** Further Services of the namespace `default`. */
  readonly others?: readonly BoardService[];
  /** The targets of ExternalName Services. */
  readonly externalNames?: Readonly<Record<string, string>>;
  readonly classes?: readonly IngressClass[];
  /** Changes the plan to one that no Ingress can ask for. */
  readonly alter?: (plan: ProxyPlan) => ProxyPlan;
}

/** After a reload, the former worker accepts connections for another moment, and serves them by its old rules. */
async function untilNotListening(worker: string): Promise<void> {
  const isListening = async () => (await runCommand(["ss", "-Hltnp"])).includes(`pid=${worker},`);
  while (existsSync(`/proc/${worker}`) && (await isListening())) await delay(systemClock, 10);
}

export class ProxyUnderTest implements AsyncDisposable {
  readonly address: string;
  readonly directory: string;
  proxy: IngressProxy;
  readonly states: ProxyState[] = [];
  faults: readonly Fault[] = [];
  /** May give a pod's answer another status, or headers. */
  onRequest: ((service: string, request: IncomingMessage, response: ServerResponse) => void) | undefined;
  /** By their address in the fleet. */
  readonly #pods = new Map<string, Server>();

  /** Resolves every name to the proxy, except names below `none`. */
  readonly #names: TestNames;

  private constructor(address: string, directory: string, proxy: IngressProxy, names: TestNames) {
    this.#names = names;
    this.address = address;
    this.directory = directory;
    this.proxy = proxy;
  }

  static async start(address: string): Promise<ProxyUnderTest> {
    const directory = join(await mkdtemp(join(tmpdir(), "ingress-")), "proxy");
    const names = await TestNames.start(address, address);
    const started = new ProxyUnderTest(address, directory, undefined as unknown as IngressProxy, names);
    await started.restart();
    return started;
  }

  /** The address of the test's name server. */
  get names(): string {
    return this.#names.address;
  }

  /** Simulates a restart of bramble: the proxy itself keeps running. */
  async restart(): Promise<void> {
    await this.proxy?.stop();
    this.proxy = await IngressProxy.open({
      directory: this.directory,
      address: this.address,
      ipv6Address: "::1",
      httpPort: 80,
      httpsPort: 443,
      nameServer: this.names,
      fleetRanges: [`${fleetAddress}/32`],
      ...partContext(systemClock),
      health: {
        set: (_, faults) => {
          this.faults = faults;
        },
        recordRepair() {},
      },
      onState: (state) => this.states.push(state),
    });
  }

  /** `pods`: for each Service, the addresses of its pods, which answer with the Service's name. */
  async serve(
    ingresses: readonly Ingress[],
    pods: Readonly<Record<string, readonly string[]>>,
    certificates: ReadonlyMap<string, SecretData> = new Map(),
    { externalNames = {}, others = [], classes = [], alter = (plan) => plan }: ServeOptions = {},
  ): Promise<void> {
    const services = new Map(others.map((service) => [`default/${service.name}`, service]));
    for (const [name, externalName] of Object.entries(externalNames))
      services.set(`default/${name}`, aService({ name, type: "ExternalName", externalName }));
    for (const [name, addresses] of Object.entries(pods)) {
      const endpoints = addresses.map((address) => anEndpoint({ address, ports: [port] }));
      services.set(`default/${name}`, aService({ name, ports: [{ ...port, nodePort: undefined }], endpoints }));
      for (const address of addresses) await this.#startPod(address, name);
    }
    const worker = await this.queryWorker();
    const before = this.states.length;
    const planWithout = (leftOut: ReadonlySet<string>) =>
      alter(this.#onLoopback(planProxy(ingresses, { services, classes, secrets: certificates }, leftOut)));
    const wanted = { ingresses: ingresses.map(ingressKey), planWithout, certificates, forwarded: new Map() };
    this.proxy.setWanted(ingresses.length === 0 ? undefined : wanted);
    while (this.states.length === before) await delay(systemClock, 10);
    if (worker !== undefined && worker !== (await this.queryWorker())) await untilNotListening(worker);
  }

  queryWorker(): Promise<string | undefined> {
    return queryWorkerPid(join(this.directory, proxyPaths.socket));
  }

  ask(
    host: string,
    { path = "/", headers = {}, method = "GET", body, tls = false, address = this.address }: AskOptions = {},
  ): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const options = { host: address, path, method, headers: { host, ...headers }, agent: false, maxHeaderSize };
      const asked = tls
        ? requestTls({ ...options, port: 443, servername: host, rejectUnauthorized: false })
        : request({ ...options, port: 80 });
      asked.on("error", reject).on("response", (response) => {
        let text = "";
        response.setEncoding("utf8").on("data", (part: string) => {
          text += part;
        });
        response.on("end", () => resolve({ status: response.statusCode ?? 0, headers: response.headers, body: text }));
      });
      asked.end(body);
    });
  }

  /** Sends raw bytes, and returns everything received until the proxy closes the connection. */
  async send(text: string): Promise<string> {
    const socket = connect({ host: this.address, port: 80 });
    let answer = "";
    socket.setEncoding("utf8").on("data", (part: string) => {
      answer += part;
    });
    socket.write(text);
    await once(socket, "close");
    return answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.proxy.stop();
    await removeIngressProxy(this.directory);
    this.#names.close();
    await rm(join(this.directory, ".."), { recursive: true, force: true });
    for (const server of this.#pods.values()) {
      server.closeAllConnections();
      server.close();
    }
  }

  async #startPod(address: string, service: string): Promise<void> {
    if (this.#pods.has(address)) return;
    const server = createServer({ maxHeaderSize }, (incoming, response) => {
      let size = 0;
      incoming.on("data", (part: Buffer) => {
        size += part.length;
      });
      incoming.on("end", () => {
        const { url, headers } = incoming;
        this.onRequest?.(service, incoming, response);
        response.end(JSON.stringify({ service, address, url, headers, size }));
      });
    });
    server.on("upgrade", (_, socket) => {
      socket.write("HTTP/1.1 101 Switching Protocols\r\nUpgrade: echo\r\nConnection: Upgrade\r\n\r\n");
      socket.pipe(socket);
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    this.#pods.set(address, server);
  }

  #onLoopback(plan: ProxyPlan): ProxyPlan {
    const place = (address: string) => (this.#pods.get(address) as Server).address() as AddressInfo;
    const pools = plan.pools.map((pool) => ({
      ...pool,
      servers: pool.servers.map(({ address }) => ({ address: "127.0.0.1", port: place(address).port })),
    }));
    return { ...plan, pools };
  }
}
