/** Finds the dashboard's page for a problem. Pure. */
import type { Attention } from "#protocol/telemetry/news.ts";

/** The page that lists all problems. */
export const attentionPage = "#/attention";
export const receiversPage = "#/alerts";

const pagesOfKinds: ReadonlyMap<string | undefined, string> = new Map([
  ["AlertReceiver", receiversPage],
  ["BackupSchedule", "#/backups"],
  ["Device", "#/hardware"],
  ["ManifestSource", "#/sources"],
  ["MqttBridge", "#/bridges"],
  ["PersistentVolume", "#/storage"],
  ["PersistentVolumeClaim", "#/storage"],
  ["Service", "#/services"],
  ["Site", "#/sites"],
  ["Upgrade", "#/upgrade"],
]);
/** Each object of these kinds has a page of its own. */
const objectPagesOfKinds: ReadonlyMap<string, string> = new Map([
  ["BoardJob", "#/board-jobs"],
  ["BoardSettings", "#/board-settings"],
]);
const workloadKinds: readonly string[] = ["CronJob", "DaemonSet", "Deployment", "Job", "StatefulSet"];

/** Returns the page as a URL fragment. A workload's page is preferred to that of its pod, which may soon be replaced. */
export function findProblemPage({ kind = "", namespace, name, application, node, command }: Attention): string {
  const ofObjects = objectPagesOfKinds.get(kind);
  if (ofObjects !== undefined) return `${ofObjects}/${namespace ?? "-"}/${name}`;
  const ofKind = pagesOfKinds.get(kind);
  if (ofKind !== undefined) return ofKind;
  if (application !== undefined) return `#/workloads/${namespace}/${application.resource}/${application.name}`;
  if (workloadKinds.includes(kind)) return `#/workloads/${namespace}/${kind.toLowerCase()}s/${name}`;
  if (kind === "Pod") return `#/pods/${namespace}/${name}/${command?.startsWith("bramble logs") ? "log" : "events"}`;
  return node === undefined ? attentionPage : `#/boards/${node}`;
}
