/** The rows of the table that `npm run bench -- all` prints, in its order. */

interface RowOfGoals {
  readonly title: string;
  /** It compares with a Kubernetes API server that runs already. */
  readonly needsKubernetes?: true;
}

const rows = {
  configmaps: { title: "ConfigMaps a second × Kubernetes", needsKubernetes: true },
  "configmaps-p99": { title: "the same, p99 × Kubernetes", needsKubernetes: true },
  pods: { title: "pods created a second × Kubernetes, without a scheduler", needsKubernetes: true },
  "pods-p99": { title: "the same, p99 × Kubernetes", needsKubernetes: true },
  "scheduled-pods": { title: "pods created a second × Kubernetes, with a running scheduler", needsKubernetes: true },
  kubectl: { title: "kubectl with 30 pods, time × Kubernetes", needsKubernetes: true },
  lists: { title: "lists of 500 objects a second × Kubernetes", needsKubernetes: true },
  "lists-p99": { title: "the same, p99 × Kubernetes", needsKubernetes: true },
  "pod-start": { title: "30 pods applied → all Ready on one board, × the engine alone with 30 containers" },
  "one-pod": { title: "one pod applied → Ready, × docker run -d" },
  "power-on": { title: "engine started without a link → 10 pods answer, s" },
  bindings: { title: "pods bound a second with 20 nodes × kube-scheduler", needsKubernetes: true },
  commits: { title: "commits × etcd" },
  "device-bytes": { title: "bytes on the device × etcd" },
  failover: { title: "paused leader → next write × etcd" },
  memory: { title: "memory of a whole board, MB" },
  boards: { title: "memory of a voter with 200 boards, MB" },
  "thousand-boards": { title: "a DaemonSet's new template on 1,000 boards" },
  rest: { title: "a voter's memory at rest after many writes × a new one" },
  "first-writes": { title: "written to disk while a new fleet starts, MB" },
  watchers: { title: "500 watchers: the last one after the commit, ms" },
  start: { title: "process start → API ready, ms" },
} as const satisfies Readonly<Record<string, RowOfGoals>>;

export type GoalRow = keyof typeof rows;

export const goalRows: Readonly<Record<GoalRow, RowOfGoals>> = rows;

export const goalRowNames = Object.keys(rows) as readonly GoalRow[];

/**
 * The rows that `only` names: `pods,commits`, each by its beginning. All rows if it is undefined. Throws for a name that
 * no row begins with.
 */
export function chosenRows(only: string | undefined): ReadonlySet<GoalRow> {
  if (only === undefined) return new Set(goalRowNames);
  const chosen = only.split(",").flatMap((name) => {
    const found = goalRowNames.filter((row) => row.startsWith(name));
    if (name === "" || found.length === 0) throw new Error(`no row is called '${name}': ${goalRowNames.join(", ")}`);
    return found;
  });
  return new Set(chosen);
}
