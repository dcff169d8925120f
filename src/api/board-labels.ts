/** Defines the labels that a board may set on its own Node. They are restricted because labels attract pods. */
import { labelKey, labelValue } from "./validation/names.ts";

/** A label on Nodes. Boards with the same value share one uplink, and so do boards without it on the same LAN. */
export const siteLabel = "bramble.io/site";
/** On Nodes, by the board: the LAN of its address, such as `192.168.1.0/24`. */
export const lanAnnotation = "bramble.io/lan";
/** On Nodes, by the board: its time zone, such as `Europe/Berlin`. */
export const timeZoneAnnotation = "bramble.io/time-zone";

/** Labels of Kubernetes' domains that describe the board, and that the board itself may set. */
const ownLabels = new Set([
  "beta.kubernetes.io/arch",
  "beta.kubernetes.io/instance-type",
  "beta.kubernetes.io/os",
  "failure-domain.beta.kubernetes.io/region",
  "failure-domain.beta.kubernetes.io/zone",
  "failure-domain.kubernetes.io/region",
  "failure-domain.kubernetes.io/zone",
  "kubernetes.io/arch",
  "kubernetes.io/hostname",
  "kubernetes.io/os",
  "node.kubernetes.io/instance-type",
  "topology.kubernetes.io/region",
  "topology.kubernetes.io/zone",
]);
/** The labels that every board reports about itself. */
const reportedLabels: ReadonlySet<string> = new Set([
  "beta.kubernetes.io/arch",
  "beta.kubernetes.io/os",
  "bramble.io/board-model",
  "kubernetes.io/arch",
  "kubernetes.io/hostname",
  "kubernetes.io/os",
]);
const ownDomains = ["kubelet.kubernetes.io", "node.kubernetes.io"];
const protectedDomains = ["kubernetes.io", "k8s.io"];

/** Whether a board that has joined may give itself this label. It cannot take another board's name. */
export function isReportedLabel(board: string, label: string, value: string | undefined): boolean {
  return label === "kubernetes.io/hostname" ? value === board : reportedLabels.has(label);
}

/** Whether Bramble itself sets this label: the board's own report, or its roles as a voter. */
export function isSystemLabel(label: string): boolean {
  return (
    reportedLabels.has(label) ||
    /^(node-role\.kubernetes\.io\/(voter|control-plane|master|etcd)|bramble\.io\/voter-only)$/.test(label)
  );
}

/** Whether `label` belongs to a Kubernetes domain that other components rely on, and does not describe the board. */
export function isProtectedLabel(label: string): boolean {
  if (ownLabels.has(label)) return false;
  if (label === "bramble.io/voter-only") return true;
  const [domain = "", name] = label.split("/");
  if (name === undefined || ownDomains.some((own) => isInDomain(domain, own))) return false;
  return protectedDomains.some((protectedDomain) => isInDomain(domain, protectedDomain));
}

function isInDomain(domain: string, parent: string): boolean {
  return domain === parent || domain.endsWith(`.${parent}`);
}

/** Validates a label for a new board. Returns the error message, or undefined if the label is valid. */
export function findBoardLabelProblem(key: string, value: string): string | undefined {
  const wrong = labelKey(key) ?? labelValue(value);
  if (wrong !== undefined) return wrong;
  return isProtectedLabel(key) ? "a board may not give itself this one; `bramble label` can" : undefined;
}
