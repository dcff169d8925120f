/**
 * A board's container engine, whose containers are the rehearsal's applications: they read their claims, and write to them.
 * One that has a database as a second service begins when it reaches that, and writes through it.
 */
import { closeSync, fstatSync, openSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SimulatedRuntime, type SimulatedRuntimeOptions } from "#capabilities/demo/board/simulated-runtime.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { contentOf, type Observation, schemaFileOf } from "../stage.ts";
import { Boot } from "./boot.ts";
import { imageOf, type Registry, versionOf } from "./registry.ts";

/** The time in which a program with `ENDS_SLOWLY` writes its checkpoint. */
const endingMs = 8_000;

export interface EngineOptions {
  readonly board: string;
  /** The true time. */
  readonly clock: Clock;
  readonly observations: Observation[];
  readonly registry: Registry;
  readonly locate: (path: string) => string;
  readonly isCutOff: () => boolean;
  /** Lists the engines of the boards that this one reaches, its own first. */
  readonly listReachable: () => readonly ApplicationEngine[];
  readonly runtime?: Partial<SimulatedRuntimeOptions> | undefined;
}

/** What runs in a container. */
interface Program {
  readonly engine: ApplicationEngine;
  readonly id: string;
  readonly role: string;
  readonly namespace: string;
  readonly version: number;
  readonly needsDatabase: boolean;
  /** It also writes at each start, and just before its end. */
  readonly endsSlowly: boolean;
  /** Descriptors, because a container keeps its directory when that is renamed. */
  readonly claims: ReadonlyMap<string, number>;
  instance: Instance | undefined;
  /** It was told to stop, and so connects to no other database. */
  isEnding: boolean;
}

/** A program together with its database, for as long as both run. */
interface Instance {
  readonly name: string;
  readonly programs: readonly Program[];
  /** It writes again right after so many pauses, which is the worst moment for claims that are copied one by one. */
  busyFor: number;
}

export class ApplicationEngine extends SimulatedRuntime {
  readonly #options: EngineOptions;
  readonly #programs = new Map<string, Program>();

  constructor(options: EngineOptions) {
    super({ clock: options.clock, images: [imageOf(0)], ...options.runtime });
    this.#options = options;
  }

  get board(): string {
    return this.#options.board;
  }

  override async start(id: string): Promise<void> {
    if (Boot.current?.hasPower === false) return new Promise(() => {});
    const starting = super.start(id);
    const program = this.#programs.has(id) || this.#stateOf(id) === undefined ? undefined : this.#openProgram(id);
    if (program === undefined) return starting;
    this.#noteOtherWriters(program);
    this.#programs.set(id, program);
    if (program.role === "READER") this.#begin(program, [program]);
    else for (const engine of this.#options.listReachable()) engine.#connect(program.namespace);
    return starting;
  }

  override async stop(id: string, graceSeconds: number): Promise<void> {
    const program = this.#programs.get(id);
    const clock = Boot.current?.clock;
    if (program?.endsSlowly === true && graceSeconds > 0 && clock !== undefined) {
      program.isEnding = true;
      await new Promise<void>((resolve) => clock.after(Math.min(endingMs, graceSeconds * 1_000), resolve));
      for (const instance of this.#listInstancesWith(program)) this.#write(instance);
    }
    return super.stop(id, graceSeconds);
  }

  override exit(id: string, exitCode: number): void {
    this.#end(id);
    super.exit(id, exitCode);
  }

  override remove(id: string): Promise<void> {
    this.#end(id);
    return super.remove(id);
  }

  override async resume(id: string): Promise<void> {
    await super.resume(id);
    for (const instance of this.#listInstancesWith(this.#programs.get(id)))
      if (instance.busyFor > 0 && this.#write(instance)) instance.busyFor -= 1;
  }

  write(namespace: string): void {
    this.#connect(namespace);
    for (const { instance } of this.#listPrograms("APPLICATION", namespace)) {
      if (instance === undefined) continue;
      this.#write(instance);
      instance.busyFor = listClaims(instance.programs).length - 1;
    }
  }

  #openProgram(id: string): Program | undefined {
    const { env, mounts, image } = this.specOf(id);
    const [, role, namespace = ""] =
      env.map((line) => /^(APPLICATION|DATABASE|READER)=(.*)/.exec(line)).find(Boolean) ?? [];
    if (role === undefined) return undefined;
    const claims = mounts
      .filter(({ target }) => target.startsWith("/data/"))
      .map(
        ({ source, target }) => [target.slice("/data/".length), openSync(this.#options.locate(source), "r")] as const,
      );
    return {
      engine: this,
      id,
      role,
      namespace,
      version: versionOf(image),
      needsDatabase: env.includes("NEEDS_DATABASE=yes"),
      endsSlowly: env.includes("ENDS_SLOWLY=yes"),
      claims: new Map(claims),
      instance: undefined,
      isEnding: false,
    };
  }

  #noteOtherWriters({ role, namespace, claims }: Program): void {
    if (role === "READER") return;
    const others = [...this.#programs.values()].filter((other) => other.role !== "READER");
    const directories = listClaims(others).map(({ fd }) => fstatSync(fd).ino);
    for (const [claim, fd] of claims)
      if (directories.includes(fstatSync(fd).ino))
        this.#options.observations.push({ type: "overlap", namespace, claim, board: this.board });
  }

  /** Lets each program of the application begin that has all that it needs, and has not begun with that. */
  #connect(namespace: string): void {
    for (const program of this.#listPrograms("APPLICATION", namespace)) {
      if (program.isEnding || program.instance?.programs.every((one) => this.#reaches(one)) === true) continue;
      const databases = this.#options.listReachable().flatMap((engine) => engine.#listPrograms("DATABASE", namespace));
      const programs = program.needsDatabase ? [...databases.slice(0, 1), program] : [program];
      const isSame = program.instance?.programs[0] === programs[0];
      if (!isSame && (databases.length > 0 || !program.needsDatabase)) this.#begin(program, programs);
    }
  }

  #begin(program: Program, programs: readonly Program[]): void {
    const { observations, registry, listReachable } = this.#options;
    const { id, role, namespace, version, endsSlowly } = program;
    const instance = { name: `${observations.length}`, programs, busyFor: 0 };
    const claims = listClaims(programs);
    const found = Object.fromEntries(claims.map(({ claim, fd }) => [claim, filesIn(`/proc/self/fd/${fd}`)]));
    observations.push({
      type: "start",
      instance: instance.name,
      namespace,
      board: this.board,
      boards: Object.fromEntries(claims.map(({ claim, board }) => [claim, board])),
      reachable: listReachable().map(({ board }) => board),
      isReader: role === "READER",
      isCutOff: programs.some(({ engine }) => engine.#options.isCutOff()),
      found,
      version,
    });
    if (role === "READER") return;
    program.instance = instance;
    if (version > 0) for (const { fd } of claims) writeFileSync(`/proc/self/fd/${fd}/${schemaFileOf(version)}`, "");
    if (registry.isBroken(version)) this.exit(id, 1);
    // Like a database, which creates its files if there are none.
    else if (endsSlowly || Object.values(found).some((files) => Object.keys(files).length === 0)) this.#write(instance);
  }

  #listPrograms(role: string, namespace: string): readonly Program[] {
    return [...this.#programs.values()].filter((one) => one.role === role && one.namespace === namespace);
  }

  #listInstancesWith(program: Program | undefined): readonly Instance[] {
    if (program === undefined) return [];
    return this.#options
      .listReachable()
      .flatMap((engine) => engine.#listPrograms("APPLICATION", program.namespace))
      .flatMap(({ instance }) => (instance?.programs.includes(program) === true ? [instance] : []));
  }

  #reaches(program: Program): boolean {
    const { engine, id } = program;
    return engine.#programs.get(id) === program && this.#options.listReachable().includes(engine);
  }

  #stateOf(id: string) {
    return this.containers.find((container) => container.id === id && container.state === "running");
  }

  #end(id: string): void {
    for (const fd of this.#programs.get(id)?.claims.values() ?? []) closeSync(fd);
    this.#programs.delete(id);
  }

  /** Returns false if one of its programs is paused, has ended, or is out of reach. */
  #write({ name, programs }: Instance): boolean {
    const { observations, clock } = this.#options;
    if (!programs.every((one) => this.#reaches(one) && one.engine.#stateOf(one.id)?.isPaused !== true)) return false;
    const file = `w${String(observations.length).padStart(2, "0")}`;
    for (const { namespace, claim, fd } of listClaims(programs)) {
      // A directory that was removed takes no files, and the application notices that.
      if (fstatSync(fd).nlink === 0) break;
      writeFileSync(`/proc/self/fd/${fd}/${file}`, contentOf(namespace, claim, file));
      observations.push({ type: "write", instance: name, claim, file, atMs: epochMs(clock.now()) });
    }
    return true;
  }
}

function listClaims(programs: readonly Program[]) {
  return programs.flatMap(({ engine, namespace, claims }) =>
    Array.from(claims, ([claim, fd]) => ({ namespace, claim, fd, board: engine.board })),
  );
}

function filesIn(directory: string): Record<string, string> {
  return Object.fromEntries(readdirSync(directory).map((name) => [name, readFileSync(join(directory, name), "utf8")]));
}
