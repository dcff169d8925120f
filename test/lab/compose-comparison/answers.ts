/** What Docker Compose has answered, one file for each project. A file lists only the facts that differ from `plain`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { z } from "zod";
import type { Facts, ProjectFacts } from "./observe.ts";

/** By stage. */
export type Answers = Readonly<Record<string, ProjectFacts>>;

/** A fact is null if only `plain` has it. */
const fileSchema = z.record(z.string(), z.record(z.string(), z.record(z.string(), z.string().nullable())));
const pathOf = (project: string) => join(import.meta.dirname, "answers", `${project}.yaml`);

function mapServices<From, To>(
  stages: Readonly<Record<string, Record<string, From>>>,
  change: (facts: From) => To,
): Record<string, Record<string, To>> {
  const mapValues = <Old, New>(all: Readonly<Record<string, Old>>, map: (value: Old) => New) =>
    Object.fromEntries(Object.entries(all).map(([key, value]) => [key, map(value)]));
  return mapValues(stages, (services) => mapValues(services, change));
}

/** The facts that a file leaves out. The board and the LAN are no containers, so they share none. */
function readCommonFacts(project: string): (state: string | null | undefined) => Facts {
  const plain = project === "plain" ? {} : (readAnswers("plain")["start"]?.["plain"] ?? {});
  return (state) => (state === "outside" ? {} : plain);
}

export function readAnswers(project: string): Answers {
  const common = readCommonFacts(project);
  return mapServices(fileSchema.parse(parse(readFileSync(pathOf(project), "utf8"))), (own) => {
    const all = Object.entries({ ...common(own["state"]), ...own });
    return Object.fromEntries(all.flatMap(([name, value]) => (value === null ? [] : [[name, value]])));
  });
}

/** Write `plain` first. */
export function writeAnswers(project: string, answers: Answers): void {
  const common = readCommonFacts(project);
  const short = mapServices(answers, (facts) => {
    const plain = common(facts["state"]);
    const own = Object.keys({ ...plain, ...facts }).filter((name) => facts[name] !== plain[name]);
    return Object.fromEntries(own.map((name) => [name, facts[name] ?? null]));
  });
  writeFileSync(pathOf(project), stringify(short, { sortMapEntries: true, lineWidth: 0 }));
}
