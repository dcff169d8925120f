/** How a capability gives the commands for objects a kind of its own. See `daemon/lists/kind-commands.ts`. */
import type { Command } from "commander";
import type { AddKind } from "./create/create-object.ts";
import type { GetFlags } from "./get-command.ts";
import type { HistoryFlags } from "./log-history.ts";
import type { Open } from "./object-options.ts";
import type { ObjectSession } from "./object-session.ts";
import type { PlainObject } from "./plain-object.ts";
import type { ServedKind } from "./served-kinds.ts";

/** Everyday commands load this value, so the code behind it is loaded on demand. */
export interface KindCommands {
  /** In the group `bramble.io`. */
  readonly plural: string;
  load(): Promise<KindVerbs>;
  /** Set for a kind that runs pods to their end. Such a kind has `spec.suspend`. */
  readonly job?: JobCommands;
}

export interface KindVerbs {
  /** Returns the text for `bramble describe`, without the events. */
  describe(session: ObjectSession, object: PlainObject): Promise<string>;
  /** Returns a function that prints the news of `bramble rollout status`. It returns true at the end, or throws for a bad one. */
  followRollout(session: ObjectSession): (object: PlainObject) => Promise<boolean>;
  /** `approval` is the value that approves the stage that waits. */
  readApproval(object: PlainObject): { readonly approval?: string | undefined; readonly message?: string | undefined };
  /** Carries out `bramble rollout restart`, for a kind without a pod template. */
  restart?(session: ObjectSession, object: PlainObject): Promise<void>;
}

interface JobCommands {
  /** The kind's name in help and messages. */
  readonly kind: string;
  /** The word for which `bramble get` shows the objects' results, unless the fleet has a kind of that name. */
  readonly resultsWord: string;
  addCreateCommand(create: Command, addKind: AddKind, open: Open): void;
  /** Without names, shows those of all objects. */
  showResults(session: ObjectSession, names: readonly string[], flags: GetFlags): Promise<void>;
  printLogs(session: ObjectSession, name: string, flags: HistoryFlags): Promise<void>;
}

/** Such as `CronJob or BoardJob`. */
export function nameScheduledKinds(all: readonly KindCommands[]): string {
  return ["CronJob", ...all.flatMap(({ job }) => job?.kind ?? [])].join(" or ");
}

export function findKindCommands(all: readonly KindCommands[], kind: ServedKind | undefined): KindCommands | undefined {
  return kind?.group === "bramble.io" ? all.find(({ plural }) => plural === kind.plural) : undefined;
}
