/** The problems of a BoardSettings: one for all boards that have it. They come from the status, which has no password. Pure. */

import { pausedAnnotation } from "#capabilities/rollouts/contract/annotations.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Findings, Trouble } from "#telemetry/attention/trouble.ts";
import { anotherTryCommand } from "../../contract/another-try.ts";
import type { BoardSettings } from "../../contract/board-settings.ts";
import { type BoardState, listBoardsIn } from "../../contract/board-settings-status.ts";

interface Text {
  /** Follows the name of the settings. */
  readonly title: string;
  /** Is followed by a colon and the command. */
  readonly advice: string;
  readonly command: string;
}

/** An alert cuts its advice off at 600 characters, and the command comes last. */
const causesLengthMax = 350;

export function findSettingsTroubles(settings: BoardSettings, found: Findings): void {
  const { kind, metadata, status } = settings;
  const id = `settings.${metadata.name}`;
  const toTrouble = ({ title, advice, command }: Text): Trouble => ({
    severity: "warning",
    title: `The BoardSettings ${metadata.name} ${title}`,
    advice: `${advice}: ${command}`,
    command,
    kind,
    name: metadata.name,
  });
  const ofPhase = describePhase(settings);
  if (ofPhase !== undefined) found.add(id, toTrouble(ofPhase));
  for (const [state, { title, advice, command }] of listBoardTexts(settings)) {
    const [node, ...others] = listBoardsIn(status, state);
    if (node === undefined) continue;
    const where = others.length === 0 ? node : `${others.length + 1} boards`;
    const text = { title: `${title} ${where}`, advice: `${listCauses(settings, state)}. ${advice}`, command };
    found.add(`${id}.${state.toLowerCase()}`, { ...toTrouble(text), ...(others.length === 0 && { node }) });
  }
}

/** A stage that has failed is reported with its boards, and a pause is no problem. */
function describePhase({ metadata: { name, annotations }, status }: BoardSettings): Text | undefined {
  const cause = toOneLine(status.message ?? "", causesLengthMax).replace(/^./, (first) => first.toUpperCase());
  const look = { advice: `${cause}. See the settings`, command: `bramble describe boardsettings/${name}` };
  if (status.phase === "Blocked") return { title: "changes no board", ...look };
  if (status.phase !== "Halted" || annotations?.[pausedAnnotation] === "true") return undefined;
  if (status.approval !== undefined)
    return {
      title: "waits for an approval",
      advice: "Start the next stage",
      command: `bramble rollout approve boardsettings/${name}`,
    };
  return listBoardsIn(status, "GoneBack").length > 0 ? undefined : { title: "is halted", ...look };
}

function listBoardTexts(settings: BoardSettings): [BoardState, Text][] {
  const { metadata, status } = settings;
  const retry = anotherTryCommand(settings);
  const describe = `bramble describe boardsettings/${metadata.name}`;
  const stop = status.phase === "Halted" && status.approval === undefined ? "No further board gets the change. " : "";
  return [
    ["GoneBack", { title: "was undone on", advice: `${stop}Correct the settings, or try them again`, command: retry }],
    ["Conflict", { title: "conflicts with another on", advice: "See the settings", command: describe }],
    ["Unable", { title: "cannot be applied on", advice: "See the settings", command: describe }],
    ["Changed", { title: "was changed by hand on", advice: "Apply the settings again", command: retry }],
  ];
}

/** Such as `till-1, till-2: the network refused the password`. */
function listCauses({ status: { boards = [] } }: BoardSettings, state: BoardState): string {
  const causes = boards
    .filter((group) => group.state === state)
    .map(({ names, message }) => `${formatBoardNames(names, 3)}${message === undefined ? "" : `: ${message}`}`);
  return toOneLine(causes.join(". "), causesLengthMax);
}
