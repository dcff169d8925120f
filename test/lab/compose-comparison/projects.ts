/** The comparison's projects. Each is a folder of `projects`, whose key `x-comparison` says how to run it. */
import { chmodSync, chownSync, cpSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { z } from "zod";
import { packPairs } from "./pack-pairs.ts";

export const stages = ["start", "crash", "second apply", "reboot"] as const;
export type Stage = (typeof stages)[number];

const settingsSchema = z.strictObject({
  /** The stages after the start. At the second apply, the variable EDITION changes from 1 to 2. */
  stages: z.array(z.enum(stages)).default([]),
  /** The services whose program ends with an error at the stage `crash`. */
  crash: z.array(z.string()).default([]),
  /**
   * The targets that a service, every service (`*`), the `board` or the `lan` tries to reach: HOST or HOST:PORT.
   * `@db` is the address of db, `@other/db` of db in another project, and `LAN.1` the board's.
   */
  reach: z.record(z.string(), z.array(z.string())).default({}),
  /** Owners and modes of the project's files, which git does not keep: `1000 600`. */
  modes: z.record(z.string(), z.string()).default({}),
  /** A project that must be applied earlier. */
  needs: z.string().optional(),
  isFromLaptop: z.boolean().default(false),
  failsAtFirst: z.boolean().default(false),
});

const fieldsSchema = z.record(z.string(), z.unknown());
const fileSchema = z.looseObject({
  "x-comparison": settingsSchema.prefault({}),
  services: z.record(z.string(), fieldsSchema),
});
export type Services = z.infer<typeof fileSchema>["services"];

export interface Project extends z.infer<typeof settingsSchema> {
  readonly name: string;
  readonly folder: string;
  readonly text: string;
  readonly services: Services;
}

export function parseComposeFile(text: string): z.infer<typeof fileSchema> {
  return fileSchema.parse(parse(text, { merge: true, logLevel: "error" }));
}

function readProject(name: string, folder: string, text: string): Project {
  const { services, "x-comparison": settings } = parseComposeFile(text);
  return { ...settings, name, folder, text, services };
}

/** All projects, in the order in which they are applied. The project `pairs` is generated from `keys`. */
export function readProjects(): Project[] {
  const root = join(import.meta.dirname, "projects");
  return readdirSync(root)
    .sort()
    .flatMap((name) => {
      const folder = join(root, name);
      const project = readProject(name, folder, readFileSync(join(folder, "compose.yaml"), "utf8"));
      if (name !== "keys") return project;
      const pairs = { ...parseComposeFile(project.text), services: packPairs(project.services) };
      return [project, readProject("pairs", folder, stringify(pairs, { aliasDuplicateObjects: false }))];
    });
}

/** The projects of a list such as `keys,starts`, with all projects that share their networks. */
export function chooseProjects(list: string | undefined): Project[] {
  const all = readProjects();
  if (!list) return all;
  const names = list.split(",").flatMap((name) => {
    const project = all.find((each) => each.name === name);
    if (project === undefined)
      throw new Error(`there is no project ${name}: choose from ${all.map((each) => each.name)}`);
    return project.needs ?? name;
  });
  return all.filter(({ name, needs }) => names.includes(needs ?? name));
}

export function copyProject({ folder, text, modes }: Project, target: string): void {
  cpSync(folder, target, { recursive: true });
  writeFileSync(join(target, "compose.yaml"), text);
  for (const name of readdirSync(target, { recursive: true, encoding: "utf8" })) {
    const path = join(target, name);
    const [owner, mode = ""] = (modes[name] ?? (statSync(path).isDirectory() ? "0 755" : "0 644")).split(" ");
    chownSync(path, Number(owner), Number(owner));
    chmodSync(path, Number.parseInt(mode, 8));
  }
}
