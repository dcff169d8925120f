/** A BoardSettings in a board's slice, and the board's answers in an annotation of its Node. */
import { z } from "zod";
import type { Node } from "#api/kinds/node.ts";
import { defineBoardReport } from "#api/meta/json-annotation.ts";
import { memoize } from "#lib/memoize.ts";
import { returnReasons } from "./board-settings-status.ts";
import { settingsSchema } from "./settings.ts";

/** Names one try of one version of a BoardSettings. */
export const orderIdSchema = z.object({ uid: z.string(), version: z.string(), attempt: z.int() });
export type OrderId = z.infer<typeof orderIdSchema>;

export const orderSchema = orderIdSchema.extend({
  settings: settingsSchema,
  trialSeconds: z.int(),
  /** Without its turn, a board only answers whether it could begin. */
  hasTurn: z.boolean(),
  /** Whether the board is the fleet's only voter, and another board is connected to it. */
  isAttended: z.boolean(),
});
export type SettingsOrder = z.infer<typeof orderSchema>;

/** The Wi-Fi passwords of an order, by the network's place in its list. An open network has none. */
export type Passwords = readonly (string | null)[];

/** A board has these only during its turn. They travel as a Secret, because a board encrypts that kind on its disk. */
export const passwordsSchema = z.object({ uid: z.string(), passwords: z.array(z.string().nullable()) });

const answerSchema = orderIdSchema.extend({
  /** `Ready`: the board waits for its turn. `Busy`: it passes its turn on. The others are states of the status. */
  state: z.enum(["Ready", "Busy", "Unable", "OnTrial", "AwaitingReboot", "GoneBack", "Changed", "Prepared", "Applied"]),
  reason: z.enum(returnReasons).optional(),
  message: z.string().optional(),
  /** With `AwaitingReboot`: the boot that must end. */
  bootID: z.string().optional(),
});
export type SettingsAnswer = z.infer<typeof answerSchema>;

const reportSchema = z.object({
  answers: z.array(answerSchema),
  /** The latest Secrets whose Wi-Fi passwords the board has stored. */
  secrets: z.array(z.string()).optional(),
});
export type SettingsReport = z.infer<typeof reportSchema>;

/** The Node annotation in which a board reports on its BoardSettings, as JSON. */
export const settingsAnnotation = "bramble.io/settings";

export const settingsReport = defineBoardReport(settingsAnnotation, reportSchema);

/** Returns an empty report if the Node's is absent or unreadable. */
export const settingsReportOf = memoize(
  (node: Node): SettingsReport => settingsReport.read(node).value ?? { answers: [] },
);
