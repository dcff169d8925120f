/** Lets commands take `app NAME` and `app/NAME` beside the kinds of the API. A capability makes the changes. */
import { Option } from "commander";
import { UsageError } from "#lib/errors.ts";
import type { CliActions } from "../cli-actions.ts";
import type { DeleteFlags } from "./delete-command.ts";
import type { PlaceFlags } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";

export interface NamedApplications {
  readonly session: ObjectSession;
  /** Empty for all. */
  readonly names: readonly string[];
  readonly flags: PlaceFlags & { readonly yes?: unknown };
}

export interface DeleteApplicationFlags extends DeleteFlags {
  readonly data?: "keep" | "trash";
}

/** Where an application keeps its data, whether or not a pod runs. */
export interface ApplicationData {
  readonly namespace: string;
  readonly name: string;
  readonly claims: readonly string[];
  /** The paths that it writes to, each with the boards on which a pod mounts it now. */
  readonly folders: readonly { readonly path: string; readonly boards: readonly string[] }[];
}

export interface ApplicationCommands {
  delete(named: NamedApplications, flags: DeleteApplicationFlags): Promise<void>;
  edit(named: NamedApplications, editor: Pick<CliActions, "runEditor">): Promise<void>;
  restart(named: NamedApplications): Promise<void>;
  setStopped(named: NamedApplications, isStopped: boolean): Promise<void>;
  /** `toRevision` is 0 for the previous one. */
  undo(named: NamedApplications, toRevision: number): Promise<void>;
  backUp(named: NamedApplications, schedule: string | undefined): Promise<void>;
  listData(named: NamedApplications): Promise<readonly ApplicationData[]>;
  /** Lists the workloads that have rollouts. */
  listWorkloads(named: NamedApplications): Promise<readonly PlainObject[]>;
}

export const yesOption = () => new Option("-y, --yes", "for an application: do not ask");

/**
 * Returns undefined if the words name other objects. A custom kind such as Argo CD's Application keeps its names, and
 * `app.bramble.io` then means Bramble's. Throws `UsageError` if the words name both.
 */
export function parseApplications(
  session: ObjectSession,
  words: readonly string[],
  flags: NamedApplications["flags"],
): NamedApplications | undefined {
  const isOwn = (word = "") => /^app(lication)?s?(\.bramble\.io)?$/i.test(word) && !session.kinds.has(word);
  const [first = "", ...rest] = words;
  if (!first.includes("/")) return isOwn(first) ? { session, names: rest, flags } : undefined;
  const names = words.filter((word) => isOwn(word.split("/")[0])).map((word) => word.slice(word.indexOf("/") + 1));
  if (names.length === 0) return undefined;
  if (names.length < words.length) throw new UsageError("name applications and other objects in separate commands");
  return { session, names, flags };
}
