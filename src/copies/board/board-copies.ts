/** All of a board's work with the copies of volumes (`docs/design/claim-copies.md`). */
import type { CopyReport } from "../../api/rules/volumes/copy-report.ts";
import { messageOf } from "../../lib/errors.ts";
import { Semaphore } from "../../lib/semaphore.ts";
import type { CopyAge } from "../../protocol/telemetry/carriers.ts";
import type { CopyLink } from "../ports.ts";
import { offerSchema, readLine, writeLine } from "./greeting.ts";
import { hasDuty, refusalOf } from "./plan.ts";
import type { CopyContext, PlannedVolume, VolumeRecord } from "./ports.ts";
import { VolumeDuty } from "./volume-duty.ts";

/** A first copy of hours leaves room for the others. */
const passesAtOnce = 2;
const offerMsMax = 15_000;

export interface BoardCopiesOptions extends CopyContext {
  /** Those on the board's Node, from an earlier process. */
  readonly reports: ReadonlyMap<string, CopyReport>;
  /** `reports`, `ages` or `orphans` may have changed. */
  readonly onChange: () => void;
}

export class BoardCopies {
  readonly #options: BoardCopiesOptions;
  readonly #duties = new Map<string, VolumeDuty>();
  readonly #passes = new Semaphore(passesAtOnce);

  private constructor(options: BoardCopiesOptions) {
    this.#options = options;
  }

  /** Does nothing until the first `update`. */
  static async open(options: BoardCopiesOptions): Promise<BoardCopies> {
    const copies = new BoardCopies(options);
    for (const [name, record] of await options.files.readRecords())
      copies.#add(name, record, options.reports.get(name));
    return copies;
  }

  /** See `VolumeDuty.update`. */
  update(volumes: readonly PlannedVolume[], isInStep: boolean): void {
    const byName = new Map(volumes.map((volume) => [volume.name, volume]));
    for (const { name, directory, plan } of volumes)
      if (!this.#duties.has(name) && hasDuty(plan, this.#options.node)) this.#add(name, { directory }, undefined);
    for (const [name, duty] of this.#duties) {
      if (duty.report === undefined && !byName.has(name)) this.#duties.delete(name);
      else duty.update(byName.get(name), isInStep);
    }
  }

  /** Serves a board that has connected, and has proven its name. */
  async accept(from: string, link: CopyLink): Promise<void> {
    const { node, clock, log } = this.#options;
    try {
      const { message: offer, rest } = await readLine(link, offerSchema, { clock, timeoutMs: offerMsMax });
      const duty = this.#duties.get(offer.volume);
      if (duty !== undefined) await duty.receive(from, offer, rest);
      else await writeLine(link, { refusal: refusalOf(undefined, node, { name: from, epoch: offer.epoch }, 0) });
    } catch (thrown) {
      log.debug("a pass of a copy has failed", { from, reason: messageOf(thrown) });
    } finally {
      link.close();
    }
  }

  get reports(): ReadonlyMap<string, CopyReport> {
    return new Map(Array.from(this.#duties).flatMap(([name, { report }]) => (report ? [[name, report] as const] : [])));
  }

  get ages(): readonly CopyAge[] {
    return Array.from(this.#duties).flatMap(([volume, { kept }]) => (kept.age ? [{ volume, ...kept.age }] : []));
  }

  /** The places of complete copies whose volumes the fleet no longer has. They may be all that is left of the data. */
  get orphans(): readonly string[] {
    return Array.from(this.#duties.values()).flatMap(({ isOrphan, kept }) => (isOrphan ? [kept.place] : []));
  }

  async stop(): Promise<void> {
    await Promise.all(Array.from(this.#duties.values(), (duty) => duty.stop()));
  }

  #add(name: string, record: VolumeRecord, report: CopyReport | undefined): void {
    const { onChange } = this.#options;
    this.#duties.set(name, new VolumeDuty(this.#options, { name, record, report, onChange, passes: this.#passes }));
  }
}
