/** What the trial of settings needs from its board. */
import type { z } from "zod";
import type { OpenRestartQuestion } from "#capabilities/rollouts/contract/not-now-names.ts";
import type { Logger } from "#lib/logger.ts";
import type { HealthRow } from "#lib/parts/fault.ts";
import type { Passwords, SettingsOrder, SettingsReport } from "../contract/order.ts";
import type { Settings, SettingsField } from "../contract/settings.ts";

/**
 * Sets one field of the settings on the system. A `Change` is stored before `apply`, and has all that `keep` and `undo` need,
 * but no password. Those two must work after any part of `apply`, and when they are repeated.
 */
export interface Setter<Value = unknown, Change = unknown> {
  /**
   * - `harmless`: the change is kept as soon as it reads back.
   * - `link`: it may cost the board its voters.
   * - `restart`, `reboot`: so may this one, which takes effect only with the next start of the program, or of the system.
   */
  readonly effect: "harmless" | "link" | "restart" | "reboot";
  readonly changeSchema: z.ZodType<Change>;
  /** Why this system cannot take the value, and the remedy. */
  findObstacle(value: Value): Promise<string | undefined>;
  /** Returns undefined if the system has the value already. Changes nothing. */
  plan(value: Value, passwords: Passwords): Promise<Change | undefined>;
  /** Throws if the system refuses. */
  apply(value: Value, change: Change, passwords: Passwords): Promise<void>;
  /** Reads the value back, and describes a difference. `change` is given during a trial, which ends at once if this throws. */
  findDifference(value: Value, change?: Change): Promise<string | undefined>;
  /** Makes the change last, and removes what it replaces. */
  keep?(value: Value, change: Change): Promise<void>;
  undo(change: Change): Promise<void>;
  /** Whether the program must restart after `keep` or `undo`. False after that restart. */
  needsRestart?(change: Change): Promise<boolean>;
  /** Called now and then between trials. Describes what is kept in reserve, and has not been in use yet. */
  tend?(isLinked: boolean): Promise<string | undefined>;
  /**
   * Called while the board is in step, with the values of all its orders. Takes away access that none of them gives, and
   * returns whether there was any.
   */
  withdraw?(values: readonly Value[]): Promise<boolean>;
  /** Called again and again while the board has no link and is not trying a change, also after the order is gone. */
  recover?(): Promise<void>;
}

export type Setters = { readonly [Field in SettingsField]: Setter<NonNullable<Settings[Field]>> };

export interface BoardPorts {
  readonly setters: Setters;
  readonly log: Logger;
  readonly bootId: string;
  /** Monotonic time that goes on when the program restarts. */
  uptimeMs(): number;
  orders(): readonly SettingsOrder[];
  passwordsOf(uid: string): Passwords | undefined;
  report(report: SettingsReport): void;
  /** Whether the board is in step with a voter. A link that has just broken may still count. */
  isLinked(): boolean;
  /** Whether the board has an address on any LAN. A fleet's only voter is linked without one. */
  isOnLan(): boolean;
  /** Whether a voter acknowledges the board's reports now. */
  reachVoter(): Promise<boolean>;
  faults(): readonly HealthRow[];
  /** Returns undefined if there is no record. */
  readRecord(): Promise<string | undefined>;
  /** Resolves when the text would survive a power cut. */
  writeRecord(text: string): Promise<void>;
  readonly openRestartQuestion: OpenRestartQuestion;
  /** These resolve when the restart has begun. */
  restartProgram(): Promise<void>;
  reboot(): Promise<void>;
}

export interface NamedSetting {
  readonly field: SettingsField;
  readonly setter: Setter;
  readonly value: unknown;
}

/** The order in which fields are set. Wi-Fi comes late, so that a refusal of another field costs no link. */
const fields = ["timeZone", "timeServers", "sshKeys", "config", "wifi", "interfaces"] as const;

export function pairWithSetters(settings: Settings, setters: Setters): readonly NamedSetting[] {
  return fields.flatMap((field) =>
    settings[field] === undefined ? [] : { field, setter: setters[field], value: settings[field] },
  );
}
