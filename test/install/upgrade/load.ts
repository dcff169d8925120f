/** An application on every board, and clients that never pause: of its Service by name, of its Ingress, and of the API. */
import { type ChildProcess, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { runTool } from "#scripts/releasing/run-tool.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import { type DebianRoot, onLan } from "../debian-root.ts";

/** A DaemonSet, or a Deployment of one pod on `board`. */
const workload = (name: string, script: string, board?: string) => `apiVersion: apps/v1
kind: ${board === undefined ? "DaemonSet" : "Deployment"}
metadata: {name: ${name}}
spec:
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec:
      nodeSelector: {${board === undefined ? "" : `kubernetes.io/hostname: ${board}`}}
      containers:
        - name: ${name}
          image: bramble/hello:1
          imagePullPolicy: Never
          command: [sh, -c, ${JSON.stringify(script)}]
`;

const server = (
  name: string,
  board?: string,
) => `${workload(name, "echo hello >/www/index.html; httpd -f -p 8080 -h /www", board)}\
          readinessProbe: {tcpSocket: {port: 8080}}
---
apiVersion: v1
kind: Service
metadata: {name: ${name}}
spec: {selector: {app: ${name}}, ports: [{port: 80, targetPort: 8080}]}
`;

/** On the board that tries each build first. Unlike a DaemonSet's pod it can be evicted, and nothing can answer in its place. */
const single = server("single", "b4");

const web = `${server("web")}---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  rules:
    - http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
`;

const ask = "wget -qO- http://$name.default.svc.cluster.local/";
/** Prints `hello` for each answer, and anything else for a failure. It begins to count when both Services have answered. */
const client = workload(
  "client",
  `for name in web single; do until ${ask} 2>/dev/null; do sleep 1; done; done
  while :; do for name in web single; do sleep 0.25; ${ask} 2>&1 || echo $name failed; done; done`,
);

export interface Tally {
  readonly answered: number;
  readonly failures: readonly string[];
}

export class Load {
  /** The ConfigMaps whose creation was acknowledged. */
  readonly written: string[] = [];
  readonly #boards: readonly DebianRoot[];
  readonly #children: ChildProcess[] = [];
  readonly #ingress = new Map<string, { answered: number; failures: string[] }>();

  constructor(boards: readonly DebianRoot[]) {
    this.#boards = boards;
  }

  async start(first: DebianRoot, voters: readonly DebianRoot[]): Promise<void> {
    writeFileSync(join(first.directory, "root/load.yaml"), [web, single, client].join("---\n"));
    await first.run("bramble", "apply", "-f", "/root/load.yaml");
    for (const name of ["daemonset/web", "deployment/single", "daemonset/client"])
      await first.run("bramble", "rollout", "status", name, "--timeout", "300s");
    for (const { name, address } of this.#boards) {
      const isServed = () =>
        runTool([...onLan, "curl", "--fail", "--noproxy", "*", "--max-time", "5", `http://${address}/`]);
      await waitUntil(`${name} serves the Ingress`, 120_000, () => isServed().then(Boolean, () => false));
      const tally = { answered: 0, failures: [] as string[] };
      this.#ingress.set(name, tally);
      this.#follow(["../../lab/steady-client.ts", `http://${address}/`, "4"], (line) => {
        const { answered, error } = JSON.parse(line);
        if (error === undefined) tally.answered = answered;
        else tally.failures.push(line);
      });
    }
    const kubeconfig = join(first.directory, "var/lib/bramble/admin.kubeconfig");
    this.#follow(["steady-writer.ts", kubeconfig, ...voters.map(({ address }) => address)], (name) =>
      this.written.push(name),
    );
  }

  /** Of each client, since it began. */
  async tallies(): Promise<ReadonlyMap<string, Tally>> {
    const tallies = new Map<string, Tally>();
    for (const { name, run } of this.#boards) {
      const log = await run(
        "sh",
        "-c",
        "docker logs --timestamps $(docker ps --quiet --filter label=bramble.io/container=client)",
      );
      const lines = log.trimEnd().split("\n");
      const failures = lines.filter((line) => !line.endsWith(" hello"));
      tallies.set(`Service from ${name}`, { answered: lines.length - failures.length, failures });
    }
    for (const [name, { answered, failures }] of this.#ingress)
      tallies.set(`Ingress at ${name}`, { answered, failures: [...failures] });
    return tallies;
  }

  stop(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }

  #follow([script = "", ...words]: readonly string[], onLine: (line: string) => void): void {
    const [program, ...prefix] = onLan;
    const child = spawn(program, [...prefix, process.execPath, join(import.meta.dirname, script), ...words], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    createInterface(child.stdout).on("line", onLine);
    this.#children.push(child);
  }
}
