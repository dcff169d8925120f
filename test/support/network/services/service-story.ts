/**
 * Describes Services as lines of text, for scenario files. Each block of commands prints the single transaction that it
 * causes.
 *
 *     service web ip=10.43.0.20 ports=http:80/TCP:30080 affinity=10800 internal=Local external=Local
 *     endpoint web 10.42.1.7 here http=8080
 *     delete web
 */

import type {
  BoardEndpointPort,
  BoardService,
  BoardServicePort,
  ServiceProtocol,
} from "#api/services/board-service.ts";
import { ElementLedger } from "#network/element-table/element-ledger.ts";
import { renderChange } from "#network/element-table/render-change.ts";
import { forwardingRules } from "#network/services/forwarding-rules.ts";
import { serviceElements } from "#network/services/service-elements.ts";
import { serviceFeatures } from "#network/services/service-features.ts";
import { declareChains, neededChainNames, serviceTableName } from "#network/services/table-shape.ts";

const leading = forwardingRules({ serviceCidr: "10.43.0.0/16", podCidrFleet: "10.42.0.0/16" }, [22, 6443]);

export class ServiceStory {
  readonly #ledger = new ElementLedger();
  readonly #services = new Map<string, BoardService>();

  /** Throws for an unknown command. A line that starts with # is a comment. */
  run(command: string): void {
    if (command.startsWith("#")) return;
    const [verb = "", name = "", ...words] = command.split(" ");
    if (verb === "service") this.#set(readService(name, words, this.#services.get(name)?.endpoints ?? []));
    else if (verb === "endpoint") {
      const service = this.#services.get(name);
      if (service === undefined) throw new Error(`no Service ${name} yet`);
      const [address = "", ...rest] = words;
      const others = service.endpoints.filter((endpoint) => endpoint.address !== address);
      const endpoints = rest[0] === "gone" ? others : [...others, readEndpoint(address, rest)];
      this.#set({ ...service, endpoints: endpoints.sort((a, b) => (a.address < b.address ? -1 : 1)) });
    } else if (verb === "delete") {
      this.#services.delete(name);
      this.#ledger.setWanted(`default/${name}`, new Map());
    } else throw new Error(`no such command: ${command}`);
  }

  takeTransaction(): string {
    const difference = this.#ledger.takeDifference();
    const shape = declareChains(neededChainNames(difference.adds.values()), new Set(serviceFeatures));
    return renderChange(serviceTableName, { shape, ...difference })
      .replaceAll(` ${serviceTableName}`, "")
      .trimEnd();
  }

  #set(service: BoardService): void {
    this.#services.set(service.name, service);
    this.#ledger.setWanted(`default/${service.name}`, serviceElements(service, leading));
  }
}

export function readService(
  name: string,
  words: readonly string[],
  endpoints: BoardService["endpoints"],
): BoardService {
  const options = optionsOf(words);
  const list = (option: string) => options.get(option)?.split(",") ?? [];
  const affinity = options.get("affinity");
  return {
    namespace: "default",
    name,
    type: "ClusterIP",
    clusterIP: options.get("ip"),
    externalIPs: list("external-ips"),
    loadBalancerIPs: list("balancers"),
    externalName: undefined,
    ports: list("ports").map(readPort),
    affinitySeconds: affinity === undefined ? undefined : Number(affinity),
    allPorts: options.has("all-ports") ? { index: 0, count: 1 } : undefined,
    isAtAllAddresses: options.has("compose-ports"),
    internalLocal: options.get("internal") === "Local",
    externalLocal: options.get("external") === "Local",
    healthCheckNodePort: undefined,
    sourceRanges: list("sources"),
    endpoints,
  };
}

/** `http:80/TCP:30080` */
function readPort(text: string): BoardServicePort {
  const [, name = "", port = "", protocol = "", nodePort] = /^([\w-]*):(\d+)\/(\w+)(?::(\d+))?$/.exec(text) ?? [];
  return {
    name,
    port: Number(port),
    protocol: readProtocol(protocol),
    nodePort: nodePort === undefined ? undefined : Number(nodePort),
  };
}

/** `here http=8080`, `b2 ending http=8080`, `outside unready http=8080/UDP` */
export function readEndpoint(
  address: string,
  [place = "", ...words]: readonly string[],
): BoardService["endpoints"][number] {
  const isReady = !words.includes("unready") && !words.includes("ending");
  const ports = Array.from(optionsOf(words), ([name, value]): BoardEndpointPort => {
    const [port = "", protocol = "TCP"] = value.split("/");
    return { name, port: Number(port), protocol: readProtocol(protocol) };
  });
  return {
    address,
    node: place === "outside" ? undefined : place,
    isLocal: place === "here",
    hostname: undefined,
    ready: isReady,
    serving: isReady || words.includes("ending"),
    terminating: words.includes("ending"),
    ports,
  };
}

function optionsOf(words: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    words.filter((word) => word.includes("=")).map((word) => [word.split("=")[0] ?? "", word.split("=")[1] ?? ""]),
  );
}

function readProtocol(text: string): ServiceProtocol {
  if (text === "TCP" || text === "UDP" || text === "SCTP") return text;
  throw new Error(`no protocol of Services: ${text}`);
}
