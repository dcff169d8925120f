/** The addresses of the backup pages, and the rights that they need. */
import type { Action } from "#dashboard/link/kube-api.ts";
import { hrefOf } from "#dashboard/routes.ts";

export const backupsPage = { view: "added", name: "backups" } as const;

export function schedulesRight(verb: string): Action {
  return { verb, group: "bramble.io", resource: "backupschedules" };
}

/** Only administrators may read a repository. */
export const administratorRight: Action = { verb: "*", group: "*", resource: "*" };

export function backupsHref(...path: readonly string[]): string {
  return hrefOf({ ...backupsPage, path });
}

/** The form for a restore, with these values. A dash stands for a value that the form chooses. */
export function restoreHref(given: {
  readonly key?: string;
  readonly schedule?: string;
  readonly backup?: string;
}): string {
  const [namespace = "-", name = "-"] = given.key?.split("/") ?? [];
  return backupsHref("restore", namespace, name, given.schedule ?? "-", given.backup ?? "-");
}
