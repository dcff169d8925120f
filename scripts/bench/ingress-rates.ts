/**
 * Requests a second through an Ingress, and through HAProxy as a person configures it for the same site. Both run under the
 * restrictions of the packaged service.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommandWithPrefix } from "#platform/host/run-command.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardNamespace, labDirectory, namespacePath } from "#test/lab/lab-names.ts";
import { processesIn } from "#test/lab/namespace-processes.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { serviceUnit } from "#test/support/service-settings.ts";
import { startIn } from "./measured-path.ts";
import type { TrafficPod } from "./pods-for-traffic.ts";
import { cpuSeconds } from "./process-figures.ts";

const host = "shop.example.org";
const podPort = 8081;
const handPort = 8090;
const common = `defaults
  mode http
  timeout connect 3s
  timeout client 60s
  timeout server 60s
`;

interface Places {
  readonly near: TrafficPod;
  readonly nearby: TrafficPod;
  readonly networks: Readonly<Record<string, string>>;
}

export interface ProxyFigures {
  readonly requestsASecond: number;
  /** Processor time of the proxy for each request, which other load changes little. */
  readonly microseconds: number;
}

export interface IngressRound {
  readonly ours: ProxyFigures;
  readonly byHand: ProxyFigures;
}

const asService = ["/usr/bin/python3", join(import.meta.dirname, "../../test/lab/as-service.py"), serviceUnit];
const roundSeconds = 1;

/** Both proxies are on the first board, as are the pods; the client is on the second. They take turns at being first. */
export async function ingressRates(
  lab: Lab,
  { near, nearby, networks }: Places,
  rounds: number,
): Promise<readonly IngressRound[]> {
  const [first, second] = lab.record.boards;
  if (first === undefined || second === undefined) throw new Error("two boards are needed");
  const networkOf = (board: string) => namespacePath(boardNamespace(lab.record.name, board));
  const haproxy = (network: string, name: string, text: string) => {
    const file = join(labDirectory(lab.record.name), `${name}.cfg`);
    writeFileSync(file, text);
    return startIn(network, ...asService, "haproxy", "-db", "-f", file);
  };
  // Pods that answer faster than a proxy can ask.
  const answer = `${common}frontend pod
  bind *:${podPort}
  http-request return status 200 content-type text/plain string "hello"
`;
  const pods = [near, nearby];
  const started = pods.map(({ name }) => haproxy(networks[name] ?? "", name, answer));
  started.push(haproxy(networkOf(first.name), "by-hand", byHand(pods)));
  try {
    await lab.kubectl(["apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items: site }));
    const run = runCommandWithPrefix("nsenter", `--net=${networkOf(second.name)}`);
    const url = (port: number) => `http://${first.address}:${port}/`;
    const header = ["-H", `Host: ${host}`];
    for (const port of [80, handPort]) {
      await waitUntil(`the proxy at port ${port} answers`, 60_000, async () => {
        const said = await run(["curl", "--silent", "--max-time", "2", ...header, url(port)]).catch(() => "");
        return said === "hello";
      });
    }
    const proxies = processesIn([boardNamespace(lab.record.name, first.name)]).filter(({ command }) =>
      command[0]?.endsWith("haproxy"),
    );
    const isByHand = ({ command }: (typeof proxies)[number]) => command.some((part) => part.endsWith("by-hand.cfg"));
    const measure = async (port: number): Promise<ProxyFigures> => {
      const its = proxies.filter((proxy) => isByHand(proxy) === (port === handPort));
      const usedSeconds = () => its.reduce((sum, { pid }) => sum + cpuSeconds(pid), 0);
      const before = usedSeconds();
      const said = await run(["wrk", "-t1", "-c32", `-d${roundSeconds}s`, ...header, url(port)]);
      if (said.includes("Non-2xx")) throw new Error(`the proxy at port ${port} refuses requests:\n${said}`);
      const answered = Number(/(\d+) requests in/.exec(said)?.[1]);
      const requestsASecond = Number(/Requests\/sec:\s+([\d.]+)/.exec(said)?.[1]);
      return { requestsASecond, microseconds: ((usedSeconds() - before) * 1e6) / answered };
    };
    // Connections to the pods are made, and memory is taken.
    for (const port of [80, handPort]) await measure(port);
    const results: IngressRound[] = [];
    for (let round = 0; round < rounds; round += 1) {
      const early = round % 2 === 0 ? undefined : await measure(handPort);
      const ours = await measure(80);
      results.push({ ours, byHand: early ?? (await measure(handPort)) });
    }
    return results;
  } finally {
    for (const child of started) child.kill("SIGKILL");
  }
}

/** Its requests reach the pods with the same headers. */
function byHand(pods: readonly TrafficPod[]): string {
  return `global
  maxconn 2000
${common}frontend web
  bind *:${handPort}
  http-request set-header X-Forwarded-For %[src]
  http-request set-header X-Real-IP %[src]
  http-request set-header X-Forwarded-Host %[req.hdr(host)]
  http-request set-header X-Forwarded-Port %[dst_port]
  http-request set-header X-Forwarded-Proto http
  use_backend shop if { req.hdr(host) -i ${host} }
backend shop
  balance random
${pods.map(({ name, address }) => `  server ${name} ${address}:${podPort}\n`).join("")}`;
}

const site = [
  {
    apiVersion: "v1",
    kind: "Service",
    metadata: { name: "shop" },
    // Not the pod on the second board, whose traffic goes through the tunnel.
    spec: { selector: { app: "traffic", place: "near" }, ports: [{ port: 80, targetPort: podPort }] },
  },
  {
    apiVersion: "networking.k8s.io/v1",
    kind: "Ingress",
    metadata: { name: "shop" },
    spec: {
      rules: [
        {
          host,
          http: {
            paths: [{ path: "/", pathType: "Prefix", backend: { service: { name: "shop", port: { number: 80 } } } }],
          },
        },
      ],
    },
  },
];
