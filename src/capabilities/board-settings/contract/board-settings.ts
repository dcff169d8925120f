/** The kind BoardSettings: settings of the boards' systems, which each board tries and undoes by itself. */
import type { z } from "zod";
import { defineResource } from "#api/define-resource.ts";
import { labelSelectorSchema } from "#api/meta/label-selector.ts";
import { objectMetaSchema } from "#api/meta/object-meta.ts";
import { define, definitionPrefix, int32 } from "#api/meta/schema.ts";
import { typeMeta } from "#api/meta/type-meta.ts";
import { ageColumn, nameColumn, orNone } from "#api/printing.ts";
import type { Resource } from "#api/resource.ts";
import { type Cause, invalid } from "#api/validation/cause.ts";
import { validateLabelSelector } from "#api/validation/label-selector.ts";
import { dnsLabel } from "#api/validation/names.ts";
import { validateNonnegative } from "#api/validation/share.ts";
import { brambleGroup } from "#capabilities/monitoring/contract/destination.ts";
import { boardSettingsStatusSchema, summarizeBoards } from "./board-settings-status.ts";
import { listSettings, settingsSchema, validateSettings } from "./settings.ts";

const prefix = definitionPrefix.bramble;

export const defaultTrialSeconds = 180;
const trialSecondsMin = 20;
const trialSecondsMax = 1_800;

const specSchema = define(
  `${prefix}.BoardSettingsSpec`,
  "Which boards get which settings. What is not named, or no longer, stays on the boards as it is.",
  { nodeSelector: labelSelectorSchema.optional(), ...settingsSchema.shape, trialSeconds: int32, attempt: int32 },
  {
    nodeSelector: "Only boards with these labels; all without it.",
    timeZone: "Such as `Europe/Berlin`.",
    timeServers: "NTP servers for systemd-timesyncd or chrony. An empty list removes those that Bramble has set.",
    sshKeys: "Public keys by user.",
    wifi: "Networks for NetworkManager, the preferred one first. Networks that Bramble has not added stay.",
    config: "Keys of the board's own configuration.",
    interfaces: "Interfaces of a Raspberry Pi.",
    trialSeconds: `How long a board may be without its voters before it goes back; ${defaultTrialSeconds} by default.`,
    attempt: "A higher number makes boards that have gone back, or were changed by hand, try again.",
  },
);
export type BoardSettingsSpec = z.infer<typeof specSchema>;

const boardSettingsSchema = define(
  `${prefix}.BoardSettings`,
  "Changes settings of the boards in stages: those of the RolloutPolicy in `bramble.io/rollout-policy`, or `gradual`.",
  {
    ...typeMeta("bramble.io/v1", "BoardSettings"),
    metadata: objectMetaSchema,
    spec: specSchema.default({}),
    status: boardSettingsStatusSchema.default({}),
  },
  { spec: "Which boards get which settings.", status: "How the boards stand; written by the fleet." },
);
export type BoardSettings = z.infer<typeof boardSettingsSchema>;

export const boardSettingsResource: Resource<BoardSettings> = defineResource<BoardSettings>({
  ...brambleGroup,
  kind: "BoardSettings",
  plural: "boardsettings",
  usedBy: "the leader gives the boards their turns; each board tries the change, and goes back alone",
  namespaced: false,
  schema: boardSettingsSchema,
  nameRule: dnsLabel,
  columns: [
    nameColumn,
    { name: "Phase", description: "How far it is.", cell: ({ status }) => orNone(status.phase) },
    { name: "Boards", description: "The boards by state.", cell: ({ status }) => orNone(summarizeBoards(status)) },
    ageColumn,
    { name: "Message", description: "The cause of the phase.", cell: ({ status }) => status.message ?? "" },
  ],
  desired: ({ spec }) => spec,
  initialStatus: () => ({}),
  validate: ({ spec }) => [
    ...validateLabelSelector(spec.nodeSelector, "spec.nodeSelector"),
    ...validateSettings(spec, "spec"),
    ...validateTrialSeconds(spec),
    ...validateNonnegative(spec.attempt, "spec.attempt"),
  ],
  warnings: ({ spec }) => (listSettings(spec).size === 0 ? ["spec: names no setting, so no board changes"] : []),
});

function validateTrialSeconds({ trialSeconds = defaultTrialSeconds }: BoardSettingsSpec): Cause[] {
  if (trialSeconds >= trialSecondsMin && trialSeconds <= trialSecondsMax) return [];
  return [invalid("spec.trialSeconds", trialSeconds, `must be from ${trialSecondsMin} to ${trialSecondsMax}`)];
}
