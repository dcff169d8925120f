/** Sends and keeps the copies of volumes on one board (`docs/design/claim-copies.md`). */

import { messageOf } from "#lib/errors.ts";
import { copyReportFormat } from "#previous-release/contract/copy-report-format.ts";
import type { CopyAge } from "#protocol/telemetry/carriers.ts";
import { unreadablePlanText } from "../../contract/copy-plan.ts";
import type { CopyReport } from "../../contract/copy-report.ts";
import type { SitePod } from "../../contract/standby-claims.ts";
import type { StandbyVolumeState } from "../claims-of-standbys.ts";
import type { CopyLink } from "../transfer/ports.ts";
import { CopySenders } from "./copy-senders.ts";
import { offerSchema, readLine, writeLine } from "./greeting.ts";
import { Moments } from "./moments.ts";
import { explainPassRefusal, hasRoleInPlan } from "./plan.ts";
import type { CopyContext, PlannedVolume, VolumeRecord } from "./ports.ts";
import { SitePlans } from "./site-plans.ts";
import { VolumeDuty } from "./volume-duty.ts";

const offerMsMax = 15_000;

export interface BoardCopiesOptions extends CopyContext {
  /** The reports that an earlier process left on the board's Node. */
  readonly reports: ReadonlyMap<string, CopyReport>;
  /** Called when `reports`, `ages` or `orphans` may have changed. */
  readonly onChange: () => void;
}

export class BoardCopies {
  readonly #options: BoardCopiesOptions;
  readonly #duties = new Map<string, VolumeDuty>();
  readonly #senders: CopySenders;
  readonly #moments: Moments;
  readonly #sitePlans: SitePlans;
  #isKeeper = false;
  /** The volumes whose plans ask this board as their standby, and for which it has begun no promotion. */
  #declined: readonly PlannedVolume[] = [];
  #damaged: readonly string[] = [];
  #unreadable: readonly string[] = [];

  private constructor(options: BoardCopiesOptions, moments: Moments) {
    this.#moments = moments;
    this.#senders = new CopySenders(options, (volume) => this.#duties.get(volume)?.wake());
    this.#options = options;
    this.#sitePlans = new SitePlans(options.node, (volume) => {
      const duty = this.#duties.get(volume);
      const copy = duty && { ...duty.standby.state, report: duty.report ?? {} };
      return { copy, sameMoment: moments.volumesOfSameMoment(volume) };
    });
  }

  /** Loads the stored records of the copies. No copying starts until the first `update`. */
  static async open(options: BoardCopiesOptions): Promise<BoardCopies> {
    const copies = new BoardCopies(options, new Moments(options.files, await options.files.readMoments()));
    await copies.readRecords();
    return copies;
  }

  /** Loads the volumes' records. Repeat this while some are damaged: an administrator may have removed those files. */
  async readRecords(): Promise<void> {
    const records = [...(await this.#options.files.readRecords())].filter(([name]) => !this.#duties.has(name));
    for (const [name, record] of records)
      if (record !== undefined) this.#addVolumeDuty(name, record, this.#options.reports.get(name));
    this.#damaged = records.flatMap(([name, record]) => (record === undefined ? name : []));
  }

  /** The volumes whose records are unreadable. The board does nothing for these volumes. */
  get damagedRecords(): readonly string[] {
    return this.#damaged;
  }

  /**
   * Applies the volumes' copy plans, and the site's decisions on standbys. `unreadable` lists the volumes whose plan
   * cannot be parsed. Call this again after `onChange`.
   */
  update(
    planned: readonly PlannedVolume[],
    isInStep: boolean,
    unreadable: readonly string[] = [],
    sitePods: readonly SitePod[] = [],
  ): void {
    const volumes = this.#sitePlans.apply(planned, sitePods);
    this.#isKeeper = volumes.some(({ plan }) => plan.keepers.includes(this.#options.node));
    this.#declined = volumes.filter(
      ({ plan: { standby }, sitePromotion }) =>
        standby?.board === this.#options.node && standby.isAsked && sitePromotion === undefined,
    );
    const byName = new Map(volumes.map((volume) => [volume.name, volume]));
    this.#unreadable = unreadable;
    this.#senders.updateSenders(volumes);
    for (const { name, directory, plan } of volumes.filter((volume) => !this.#damaged.includes(volume.name)))
      if (!this.#duties.has(name) && hasRoleInPlan(plan, this.#options.node))
        this.#addVolumeDuty(name, { directory }, undefined);
    for (const [name, duty] of this.#duties) {
      if (duty.report === undefined && !byName.has(name)) this.#duties.delete(name);
      else duty.update(byName.get(name), isInStep && !unreadable.includes(name));
    }
  }

  /** Serves a connection from an authenticated board. */
  async accept(from: string, link: CopyLink): Promise<void> {
    const { node, clock, log } = this.#options;
    try {
      const { message: offer, rest } = await readLine(link, offerSchema, { clock, timeoutMs: offerMsMax });
      const duty = this.#duties.get(offer.volume);
      if (duty !== undefined) await duty.receive(from, offer, rest);
      else await writeLine(link, { refusal: explainPassRefusal(undefined, node, { name: from, epoch: offer.epoch }) });
    } catch (thrown) {
      log.debug("an update of a volume's copy has failed", { from, reason: messageOf(thrown) });
    } finally {
      link.close();
    }
  }

  get reports(): ReadonlyMap<string, CopyReport> {
    const reports = new Map<string, CopyReport>();
    const add = (name: string, report: CopyReport) =>
      reports.set(name, { ...reports.get(name), ...report, ...copyReportFormat });
    for (const [name, { report }] of this.#duties) {
      const sameMoment = this.#moments.volumesOfSameMoment(name);
      if (report !== undefined) add(name, { ...report, ...(sameMoment.length > 0 && { sameMoment }) });
    }
    for (const { name, plan } of this.#declined)
      if (this.#duties.has(name)) add(name, { stoodDown: plan.standby?.pod });
    for (const name of this.#unreadable) add(name, { problem: unreadablePlanText(name) });
    for (const name of this.#damaged)
      add(name, { problem: `its record copies/${name}.json is damaged: delete that file in its data directory` });
    return reports;
  }

  /** Whether other boards send copies to this one. */
  get isKeeper(): boolean {
    return this.#isKeeper;
  }

  /** The states of the volumes whose plans name this board as the standby. */
  get standbyStates(): readonly StandbyVolumeState[] {
    return Array.from(this.#sitePlans.problems, ([volume, problem]) => ({
      volume,
      problem,
      promoted: this.#duties.get(volume)?.standby.state.completed,
    }));
  }

  get ages(): readonly CopyAge[] {
    return Array.from(this.#duties).flatMap(([volume, { localCopy }]) =>
      localCopy.age ? [{ volume, ...localCopy.age }] : [],
    );
  }

  /** The paths of complete copies whose volumes no longer exist. Such a copy may be the only data left. */
  get orphans(): readonly string[] {
    return Array.from(this.#duties.values()).flatMap(({ isOrphan, localCopy }) => (isOrphan ? [localCopy.place] : []));
  }

  async stop(): Promise<void> {
    await Promise.all([this.#senders.stop(), ...Array.from(this.#duties.values(), (duty) => duty.stop())]);
  }

  #addVolumeDuty(name: string, record: VolumeRecord, report: CopyReport | undefined): void {
    const { onChange } = this.#options;
    this.#duties.set(
      name,
      new VolumeDuty(this.#options, { name, record, report, onChange, senders: this.#senders, moments: this.#moments }),
    );
  }
}
