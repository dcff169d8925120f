/** Turns the input of the form for a new BoardJob into its manifest. Pure. */

import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import type { LabelRequirement } from "#api/selectors/label-selector.ts";
import { parseLabelSelector } from "#api/selectors/parse-label-selector.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { readTimeZone } from "#dashboard/state/read-time-zone.ts";
import { FieldError } from "#lib/errors.ts";
import { splitShellWords } from "#lib/split-shell-words.ts";
import { buildBoardJob } from "../contract/build-board-job.ts";
import { type JobMount, parseJobMount } from "../contract/parse-job-mount.ts";

export interface JobForm {
  readonly name: string;
  readonly namespace: string;
  readonly image: string;
  readonly command: string;
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly volumes: readonly { readonly text: string }[];
  readonly when: "once" | "daily" | "hourly" | "cron";
  readonly time: string;
  readonly cron: string;
  readonly timeZone: string;
  readonly isGradual: boolean;
  readonly where: "all" | "chosen" | "label";
  readonly boards: readonly string[];
  readonly selector: string;
}

/** Throws `FieldError` for incomplete or wrong input. */
export function planJob(form: JobForm): object {
  const name = form.name.trim();
  if (name === "") throw new FieldError("name", "Enter a name for the job.");
  const image = form.image.trim();
  if (image === "") throw new FieldError("image", "Enter the image to run.");
  const schedule = readSchedule(form);
  const job = buildBoardJob({
    name,
    image,
    command: readCommand(form.command),
    env: form.env.map((each) => ({ ...each, name: each.name.trim() })).filter(({ name, value }) => name + value !== ""),
    mounts: form.volumes.flatMap(({ text }, index) => (text.trim() === "" ? [] : readMount(text.trim(), index))),
    schedule,
    timeZone: schedule === undefined ? undefined : readTimeZone(form.timeZone),
    rolloutPolicy: schedule === undefined && form.isGradual ? gradualPolicyName : undefined,
    boards: form.where === "chosen" ? readBoards(form.boards) : [],
    selector: form.where === "label" ? readSelector(form.selector) : [],
  });
  return { ...job, metadata: { ...job.metadata, namespace: form.namespace.trim() } };
}

function readCommand(text: string): readonly string[] {
  const { words, rest } = splitShellWords(text);
  if (rest === "") return words;
  throw new FieldError("command", "The command has an open quote, or needs a shell. Write it like sh -c 'one && two'.");
}

function readMount(text: string, index: number): JobMount {
  const mount = parseJobMount(text);
  if (typeof mount === "string") throw new FieldError(`volume-${index}`, `The volume ${text} ${mount}.`);
  return mount;
}

function readSchedule({ when, time, cron }: JobForm): string | undefined {
  if (when === "once") return undefined;
  if (when === "hourly") return "0 * * * *";
  if (when === "daily") {
    const [, hour, minute] = /^([01]?\d|2[0-3]):([0-5]\d)$/.exec(time.trim()) ?? [];
    if (hour === undefined) throw new FieldError("time", "Enter the time like 06:30 or 18:00.");
    return `${Number(minute)} ${Number(hour)} * * *`;
  }
  const parsed = parseCronSchedule(cron.trim());
  if (typeof parsed !== "string") return cron.trim();
  throw new FieldError("cron", `The schedule is not valid (${parsed}). Write it like 0 6 * * 1-5.`);
}

function readBoards(typed: readonly string[]): readonly string[] {
  const names = [...new Set(typed.map((name) => name.trim()))].filter((name) => name !== "").sort();
  if (names.length === 0) throw new FieldError("boards", "Choose at least one board.");
  return names;
}

function readSelector(text: string): readonly LabelRequirement[] {
  const parsed = parseLabelSelector(text);
  if (parsed.ok && parsed.requirements.length > 0) return parsed.requirements;
  throw new FieldError("selector", "Enter the boards' label, such as role=pump.");
}
