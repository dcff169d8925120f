/** PostgreSQL on a claim, with a writer that commits five rows a second and reports each to a ledger. */
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Lab } from "./lab.ts";
import type { Ledger, LedgerEntry } from "./ledger.ts";
import { postgresImageName, writePostgresImage } from "./postgres-image.ts";

interface PostgresOptions {
  /** The pod may run only on these boards. */
  readonly boards: readonly string[];
  /** Of the Deployment. */
  readonly annotations?: Readonly<Record<string, string>>;
  readonly claimAnnotations?: Readonly<Record<string, string>>;
  /** An image in a registry, and the Secret for pulling it. */
  readonly pulled?: { readonly image: string; readonly secret: string };
  /** Of the Deployment; `postgres` by default. */
  readonly name?: string;
  /** Runs instead of the image's command. */
  readonly script?: string;
}

interface Comparison {
  readonly present: readonly LedgerEntry[];
  readonly missing: readonly LedgerEntry[];
}

/** psql prints a row after its commit. The loop begins anew when the database or the ledger ends the connection. */
const writer = String.raw`
trap exit TERM
while :; do
  echo "INSERT INTO entries DEFAULT VALUES RETURNING id, '$BOARD' \watch 0.2" | psql -XAtq | busybox nc $LEDGER
  busybox sleep 0.5
done & wait`;

const loads = new WeakMap<Lab, Promise<void>>();

/** Loads the image into the lab's engines, once for all callers. */
export function loadPostgres(lab: Lab): Promise<void> {
  const load = loads.get(lab) ?? loadPostgresImage(lab);
  loads.set(lab, load);
  return load;
}

/** Loads an image with PostgreSQL, or with `script` as another version's program. */
export async function loadPostgresImage(lab: Lab, name?: string, script?: string): Promise<void> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), "bramble-postgres-"));
  const archive = join(scratch.path, "image.tar");
  await writePostgresImage(archive, name, script);
  await lab.load(archive);
}

/** Returns the claim `data` and a Deployment that names no strategy, without a namespace. */
export function buildPostgres({ endpoint }: Ledger, options: PostgresOptions): readonly object[] {
  const { name = "postgres" } = options;
  const labels = { app: name };
  const env = [
    { name: "LEDGER", value: `${endpoint.host} ${endpoint.port}` },
    { name: "BOARD", valueFrom: { fieldRef: { fieldPath: "spec.nodeName" } } },
  ];
  const matchExpressions = [{ key: "kubernetes.io/hostname", operator: "In", values: options.boards }];
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };
  const { pulled, script } = options;
  const command = script && ["sh", "-c", script];
  const image = pulled?.image ?? postgresImageName;
  const pod = {
    imagePullSecrets: pulled && [{ name: pulled.secret }],
    affinity: { nodeAffinity },
    containers: [
      { name: "postgres", image, command, volumeMounts: [{ name: "data", mountPath: "/data" }] },
      { name: "writer", image, command: ["sh", "-c", writer], env },
    ],
    volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }],
  };
  return [
    {
      apiVersion: "v1",
      kind: "PersistentVolumeClaim",
      metadata: { name: "data", annotations: options.claimAnnotations },
      spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "100Mi" } } },
    },
    {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name, annotations: options.annotations },
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: pod },
      },
    },
  ];
}

/** The server answers other pods, and goes on for a while after SIGTERM. It prints "second writer" if another one has not ended yet. */
export const slowServer = `
[ -d postgres ] || { busybox tar -xf /first.tar && busybox mv first postgres; } || exit
[ -e running ] && echo second writer
busybox touch running
echo host all all all trust >postgres/pg_hba.conf
postgres -D postgres -c listen_addresses=0.0.0.0 &
trap "busybox sleep 8; kill -INT $!; wait; busybox rm running; exit" TERM
wait`;

/** Returns the Compose file of the project `shop`, whose database is the service `name`. */
export function buildPostgresProject({ endpoint }: Ledger, name: string, board: string): string {
  const buildService = (script: string) => ({
    image: postgresImageName,
    command: ["sh", "-c", script.split("$").join("$$")],
    stop_grace_period: "60s",
  });
  const deploy = { placement: { constraints: [`node.hostname == ${board}`] } };
  const environment = { LEDGER: `${endpoint.host} ${endpoint.port}`, BOARD: board };
  const services = {
    [name]: { ...buildService(slowServer), volumes: ["data:/data:nocopy"], deploy },
    writer: { ...buildService(writer), network_mode: `service:${name}`, environment },
  };
  return JSON.stringify({ name: "shop", services, volumes: { data: {} } });
}

/** Runs SQL in the namespace's database on a board. It asks the board's engine, so it needs no voter. */
export async function queryPostgres(lab: Lab, namespace: string, board: string, sql: string): Promise<string> {
  // The writer has no claim, so no copy or backup pauses it.
  const filters = [
    `--filter=label=bramble.io/pod-namespace=${namespace}`,
    "--filter=label=bramble.io/container=writer",
  ];
  const container = (await lab.docker(board, "ps", "--quiet", ...filters)).trim();
  if (container === "") throw new Error(`${board} runs no PostgreSQL of the namespace ${namespace}`);
  return (await lab.docker(board, "exec", container, "psql", "-XAtq", "--command", sql)).trim();
}

/** Divides the rows that have been acknowledged so far by whether the database on `board` has them. */
export async function compareWithLedger(
  lab: Lab,
  namespace: string,
  board: string,
  ledger: Ledger,
): Promise<Comparison> {
  // Before the query, because the writer goes on.
  const entries = [...ledger.entries];
  const ids = new Set((await queryPostgres(lab, namespace, board, "SELECT id FROM entries")).split("\n"));
  return {
    present: entries.filter(({ id }) => ids.has(id)),
    missing: entries.filter(({ id }) => !ids.has(id)),
  };
}
