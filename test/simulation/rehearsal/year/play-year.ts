/** Plays ten minutes and leaps a week, for a year, and judges what the fleet's owner would find. */
import { globSync } from "node:fs";
import { cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { claimsPath, classesPath } from "../manifests.ts";
import { type Census, takeCensus } from "./census.ts";
import { boardNames, censusWeeks, clockErrors, dayMs, type Incident } from "./invent-year.ts";
import type { YearFleet } from "./year-fleet.ts";
import { claim, cronJob, exportJob, server, storageClass, trashMs } from "./year-manifests.ts";

const minuteMs = 60_000;
const batchPath = "/apis/batch/v1/namespaces/default";
/** `water` can run only on b2, and `report` anywhere. */
const schedules = ["water", "report"];
/** One run that began before its board was lost, and one that waits. */
const activeRunsMax = 2;

export class YearFailure extends Error {}

interface Export {
  readonly name: string;
  readonly board: string;
  volume?: string | undefined;
  deletedMs?: number;
}

export class Year {
  readonly story: string[] = [];
  readonly #fleet: YearFleet;
  readonly #incidents: readonly Incident[];
  readonly #exports: Export[] = [];
  #week = 0;
  #census: Census | undefined;

  constructor(fleet: YearFleet, incidents: readonly Incident[]) {
    this.#fleet = fleet;
    this.#incidents = incidents;
  }

  /** Throws `YearFailure`. */
  async play(weeks: number): Promise<void> {
    await this.#deploy();
    for (this.#week = 1; this.#week <= weeks; this.#week += 1) {
      const startMs = this.#fleet.nowMs;
      await this.#playTenMinutes();
      this.#requireSteadyServers();
      await this.#requireRuns(startMs);
      this.#requireData();
      if (censusWeeks.includes(this.#week)) await this.#requireNoGrowth();
      this.#fleet.leap(startMs + 7 * dayMs - this.#fleet.nowMs);
    }
  }

  async #deploy(): Promise<void> {
    const fleet = this.#fleet;
    await fleet.create(classesPath, storageClass);
    await fleet.create(claimsPath("default"), claim("notes", { "bramble.io/copies": "1" }));
    for (const board of boardNames)
      await fleet.create(
        "/apis/apps/v1/namespaces/default/deployments",
        server(board, board === "b1" ? ["notes"] : []),
      );
    await fleet.create(`${batchPath}/cronjobs`, cronJob("water", "3-59/10 * * * *", "b2"));
    await fleet.create(`${batchPath}/cronjobs`, cronJob("report", "5 9 * * SUN"));
  }

  async #playTenMinutes(): Promise<void> {
    const fleet = this.#fleet;
    const week = this.#week;
    await fleet.pass(minuteMs / 2);
    // This board runs on the sun, and never stops cleanly.
    if (!this.#isTroubled("b3", ["no power"])) await fleet.reboot("b3");
    for (const incident of this.#incidents) if (incident.from === week) await this.#begin(incident);
    await this.#exportAnew();
    await fleet.pass(5 * minuteMs);
    for (const incident of this.#incidents) if (incident.until === week) this.#end(incident);
    await fleet.pass(4.5 * minuteMs);
  }

  async #begin(incident: Incident): Promise<void> {
    const fleet = this.#fleet;
    const { machine } = incident;
    if (incident.type === "wrong clock") {
      this.#tell(`The clock of ${machine} is ${incident.error}${incident.reboots ? ", and it boots so" : ""}.`);
      fleet.setClock(machine, clockErrors[incident.error](fleet.nowMs));
      if (incident.reboots) await fleet.reboot(machine);
      return;
    }
    this.#tell(`${machine}: ${incident.type}.`);
    if (incident.type === "reboot") await fleet.reboot(machine);
    else if (incident.type === "no power") fleet.cutPower(machine);
    else fleet.setCable(machine, false);
  }

  #end({ type, machine }: Incident): void {
    if (type === "reboot") return;
    this.#tell(`${machine} is right again.`);
    if (type === "wrong clock") this.#fleet.restoreTimeServer(machine);
    else if (type === "no power") this.#fleet.powerOn(machine);
    else this.#fleet.setCable(machine, true);
  }

  /** Each week, a Job fills a new claim, and the owner deletes the one before. */
  async #exportAnew(): Promise<void> {
    const fleet = this.#fleet;
    const last = this.#exports.at(-1);
    if (last !== undefined && last.deletedMs === undefined) {
      last.volume = await fleet.volumeOf(last.name);
      last.deletedMs = fleet.nowMs;
      await fleet.remove(`${claimsPath("default")}/${last.name}`);
    }
    const board = this.#week % 2 === 0 ? "b1" : "b3";
    if (this.#isTroubled(board, ["no power", "no link"])) return;
    const name = `export-${this.#week}`;
    this.#exports.push({ name, board });
    await fleet.create(claimsPath("default"), claim(name));
    await fleet.create(`${batchPath}/jobs`, exportJob(name, board));
  }

  #requireSteadyServers(): void {
    for (const board of boardNames) {
      const boots = this.#fleet.bootsOf(board);
      const starts = this.#fleet.starts.filter(({ command }) => command === `serve ${board}`);
      const again = starts.find((start, at) => start.boot === starts[at - 1]?.boot);
      if (again !== undefined) this.#fail(`The healthy server on ${board} was started again without a boot.`);
      if (!this.#isTroubled(board, ["no power"]) && starts.at(-1)?.boot !== boots)
        this.#fail(`The server on ${board} has not started since its boot.`);
    }
  }

  async #requireRuns(sinceMs: number): Promise<void> {
    for (const name of schedules) {
      const { status } = cronJobResource.schema.parse(await this.#fleet.get(`${batchPath}/cronjobs/${name}`));
      const active = status.active?.length ?? 0;
      if (active > activeRunsMax) this.#fail(`${active} runs of ${name} have piled up.`);
      if (status.skippedRuns?.because !== undefined) await this.#requireSkipsShown(name);
      const hasRun = this.#fleet.starts.some(({ command, atMs }) => command === `run ${name}` && atMs >= sinceMs);
      const mayRest =
        this.#isTroubled("voter") || (name === "water" && this.#isTroubled("b2", ["no power", "no link"]));
      if (!hasRun && !mayRest) this.#fail(`${name} has not run. Its status: ${JSON.stringify(status)}`);
    }
  }

  async #requireSkipsShown(name: string): Promise<void> {
    const text = await this.#fleet.bramble("status --kubeconfig fleet.yaml");
    if (!/\d+ runs? skipped|does not know the date/.test(text))
      this.#fail(`${name} skips runs, but the status says:\n${text}`);
  }

  #requireData(): void {
    for (const { name, board, volume, deletedMs = 0 } of this.#exports) {
      if (volume === undefined || this.#fleet.nowMs - deletedMs >= trashMs) continue;
      const found = globSync([volume, `.trash/*-${volume}`], { cwd: `${this.#fleet.cardOf(board)}/volumes` });
      if (found.length === 0)
        this.#fail(`The data of ${name} has left ${board} before its time in the trash was over.`);
    }
  }

  async #requireNoGrowth(): Promise<void> {
    const cards = Object.fromEntries(boardNames.map((board) => [board, this.#fleet.cardOf(board)]));
    this.#census = await takeCensus(await this.#fleet.listKeys(), cards, this.#census);
    const { growth } = this.#census;
    if (growth.length > 0) this.#fail(`In half a year, these have grown:\n${growth.join("\n")}`);
  }

  /** Whether an incident, by default of any type, touches the machine in this week. */
  #isTroubled(machine: string, types?: readonly Incident["type"][]): boolean {
    return this.#incidents.some(
      (each) =>
        each.machine === machine &&
        each.from <= this.#week &&
        this.#week <= each.until &&
        (types?.includes(each.type) ?? true),
    );
  }

  #tell(line: string): void {
    this.story.push(`Week ${this.#week}: ${line}`);
  }

  #fail(message: string): never {
    throw new YearFailure(`Week ${this.#week}: ${message}`);
  }
}
