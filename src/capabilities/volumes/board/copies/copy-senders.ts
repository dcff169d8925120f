/** Starts and stops the board's senders: one for each receiving board and group of volumes. */

import pLimit from "p-limit";
import type { SendFailure } from "../../contract/copy-report.ts";
import type { KnownVolume } from "../positions/data-positions.ts";
import { CopySender } from "./copy-sender.ts";
import type { CopyContext, PlannedVolume } from "./ports.ts";
import { planShipments, shipmentKey } from "./shipments.ts";

/** Maximum number of parallel passes. More than one, so that a first copy of several hours blocks no others. */
const passesAtOnce = 2;

export class CopySenders {
  readonly #context: CopyContext;
  readonly #onChange: (volume: string) => void;
  readonly #passes = pLimit(passesAtOnce);
  readonly #senders = new Map<string, CopySender>();
  readonly #ending = new Set<CopySender>();
  /** The volumes whose directories the board has seen. */
  readonly #present = new Set<string>();
  #volumes: readonly PlannedVolume[] = [];

  /** `onChange` is called when the result of `failuresOf` may have changed for a volume. */
  constructor(context: CopyContext, onChange: (volume: string) => void) {
    this.#context = context;
    this.#onChange = onChange;
  }

  /** Starts and stops senders to match `volumes`: all volumes of the slice that have a plan. */
  updateSenders(volumes: readonly PlannedVolume[]): void {
    this.#volumes = volumes;
    const shipments = planShipments(volumes, this.#context.node, this.#present);
    const wanted = new Map(shipments.map((shipment) => [shipmentKey(shipment), shipment]));
    for (const [key, sender] of this.#senders) {
      if (wanted.has(key)) continue;
      this.#senders.delete(key);
      this.#ending.add(sender);
      void sender.stop().then(() => this.#ending.delete(sender));
      for (const volume of sender.failures.keys()) this.#onChange(volume);
    }
    for (const [key, shipment] of wanted) {
      if (this.#senders.has(key)) continue;
      const after = Promise.all(shipment.volumes.map(({ name }) => this.#waitForStoppingSenders(name)));
      const knownOf = (volume: string) => this.#findKnownVolume(volume);
      const options = { shipment, after, passes: this.#passes, knownOf, onChange: this.#onChange };
      this.#senders.set(key, new CopySender(this.#context, options));
    }
  }

  /** Records whether the volume's directory exists. Resolves when senders that must stop reading it have ended. */
  async notePresence(volume: string, isThere: boolean): Promise<void> {
    if (isThere) this.#present.add(volume);
    else this.#present.delete(volume);
    this.updateSenders(this.#volumes);
    await this.#waitForStoppingSenders(volume);
  }

  failuresOf(volume: string): SendFailure[] {
    const failures = Array.from(this.#senders.values()).flatMap((sender) => sender.failures.get(volume) ?? []);
    return failures.sort((one, other) => (one.keeper < other.keeper ? -1 : 1));
  }

  async stop(): Promise<void> {
    this.updateSenders([]);
    await Promise.all(Array.from(this.#ending, (sender) => sender.stop()));
  }

  #findKnownVolume(name: string): KnownVolume {
    const volume = this.#volumes.find((each) => each.name === name);
    return { remembered: volume?.remembered, keepers: volume?.plan.keepers ?? [] };
  }

  #waitForStoppingSenders(volume: string): Promise<unknown> {
    return Promise.all([...this.#ending].filter((sender) => sender.sendsVolume(volume)).map((sender) => sender.stop()));
  }
}
