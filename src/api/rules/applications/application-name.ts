/** The one name by which pages, problems and the history call an application. */
import { type ApplicationGroup, applicationKey, applicationOfWorkload, groupWorkloads } from "./application-ref.ts";

interface Member {
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
  readonly application?: ApplicationGroup | undefined;
  /** Set for a CronJob's Job, which is no service of its own. */
  readonly owner?: unknown;
}

/** Returns `shop/notes`, or `kiosk` if the namespace has the same name, as a Compose project's has by default. */
export function nameApplication({
  namespace = "",
  name,
}: {
  readonly namespace?: string | undefined;
  readonly name: string;
}): string {
  return namespace === name ? name : `${namespace}/${name}`;
}

/** Returns the name of a workload's application, and with `hasSiblings` its own too: `kiosk (screen)`. */
export function nameWorkload(workload: Member, hasSiblings: boolean): string {
  const whole = nameApplication(applicationOfWorkload(workload));
  return hasSiblings ? `${whole} (${workload.name})` : whole;
}

/** Returns a test whether a workload's application has further ones among `all`. */
export function createSiblingTest(all: Iterable<Member>): (workload: Member) => boolean {
  const keyOf = (workload: Member) => applicationKey(applicationOfWorkload(workload));
  const grouped = Array.from(all).filter(({ application, owner }) => application !== undefined && owner === undefined);
  const groups = Map.groupBy(grouped, keyOf);
  return (workload) => (groups.get(keyOf(workload))?.length ?? 0) > 1;
}

/**
 * Returns a function that names one of `all` in a command's table, beside its namespace: `app/notes`, or `app/wiki(db)`.
 * It has no space, at which scripts split columns. A workload whose name another application has, too, keeps its kind.
 */
export function createWordLookup(all: readonly Member[]): (workload: Member) => string {
  const hasSiblings = createSiblingTest(all);
  const namesakes = Map.groupBy(groupWorkloads(all), nameApplication);
  return (workload) => {
    const { resource, name, application } = workload;
    if (application !== undefined) return `app/${application.name}${hasSiblings(workload) ? `(${name})` : ""}`;
    const isAmbiguous = (namesakes.get(nameApplication(workload))?.length ?? 0) > 1;
    return `${isAmbiguous ? resource.replace(/s$/, "") : "app"}/${name}`;
  };
}
