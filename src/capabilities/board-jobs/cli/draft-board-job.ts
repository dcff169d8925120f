/** `bramble create boardjob`: reads the options, and checks the chosen boards. */

import { nodeResource } from "#api/kinds/node.ts";
import { matchesRequirements } from "#api/selectors/label-selector.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import { type BoardChoice, requireBoards } from "#cli/board-choice.ts";
import type { CreateFlags, Draft } from "#cli/objects/create/create-object.ts";
import type { Open } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { ApiClient } from "#client/api-client.ts";
import { UsageError } from "#lib/errors.ts";
import { findScheduleFault } from "../contract/board-job-spec.ts";
import { buildBoardJob } from "../contract/build-board-job.ts";
import { type JobMount, parseJobMount } from "../contract/parse-job-mount.ts";

export interface BoardJobFlags extends BoardChoice, CreateFlags {
  readonly image: string;
  readonly env?: readonly string[];
  readonly volume?: readonly string[];
  readonly schedule?: string;
  readonly timeZone?: string;
  /** In milliseconds, as is `deadline`. */
  readonly timeLimit?: number;
  readonly deadline?: number;
  readonly rolloutPolicy?: string;
}

/** Throws `UsageError`. */
export async function draftBoardJob(
  open: Open,
  flags: BoardJobFlags,
  name: string,
  command: readonly string[],
): Promise<Draft> {
  const { image, env = [], volume = [], schedule, timeZone, rolloutPolicy, board = [], boards = [] } = flags;
  if (schedule !== undefined) checkSchedule(schedule);
  if (timeZone !== undefined && schedule === undefined) throw new UsageError("--time-zone needs --schedule: give both");
  const draft = buildBoardJob({
    name,
    image,
    command,
    env: env.map(parseVariable),
    mounts: volume.map(parseMount),
    boards: [...new Set(board)],
    selector: boards,
    schedule,
    timeZone,
    startingDeadlineSeconds: toSeconds(flags.deadline),
    activeDeadlineSeconds: toSeconds(flags.timeLimit),
    rolloutPolicy,
  });
  if (flags.dryRun !== "client" && board.length + boards.length > 0) await checkBoards(await open(flags), flags);
  return draft;
}

function checkSchedule(schedule: string): void {
  if (/^(CRON_)?TZ=/.test(schedule)) throw new UsageError("--schedule cannot name a zone: give that with --time-zone");
  const fault = findScheduleFault(schedule);
  if (fault === undefined) return;
  const fields = "minute, hour, day, month and weekday (0 is Sunday)";
  throw new UsageError(`--schedule is wrong (${fault}): give ${fields} in quotes, like "0 6 * * *"`);
}

/** A selector may be meant for boards that join later. The choice of a user who may not list boards is not checked. */
async function checkBoards({ api, io }: ObjectSession, { board, boards }: BoardChoice): Promise<void> {
  const nodes = (await new ApiClient(api).list(nodeResource).catch(ignoreStatus(httpStatus.forbidden)))?.items;
  if (nodes === undefined) return;
  requireBoards(board, nodes);
  if (boards !== undefined && !nodes.some(({ metadata }) => matchesRequirements(boards, metadata.labels)))
    io.err("Warning: no board has these labels yet: see `bramble get boards --show-labels`\n");
}

function parseVariable(text: string): { readonly name: string; readonly value: string } {
  const [name = "", value] = text.split(/=(.*)/s);
  if (name === "" || value === undefined) throw new UsageError("--env needs a name and a value, as in MINUTES=10");
  return { name, value };
}

function parseMount(text: string): JobMount {
  const mount = parseJobMount(text);
  if (typeof mount === "string") throw new UsageError(`--volume ${mount}`);
  return mount;
}

function toSeconds(durationMs: number | undefined): number | undefined {
  return durationMs === undefined ? undefined : Math.ceil(durationMs / 1_000);
}
