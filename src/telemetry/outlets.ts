/** The places where the topics are published. Some come and go while the voter runs. */
import type { TelemetryOutlet } from "./ports.ts";

export interface OutletTraits {
  /** Whether Home Assistant's discovery is published there; where not, what was published before is taken back. */
  readonly homeAssistant: boolean;
  /** Whether a last will tells there that the fleet is gone. */
  readonly hasWill: boolean;
}

export class Outlets {
  readonly #all = new Map<TelemetryOutlet, OutletTraits>();
  readonly #onChange: (begins: boolean) => void;

  /** `begins`: an outlet has got readers, who need every topic before the call returns. */
  constructor(onChange: (begins: boolean) => void) {
    this.#onChange = onChange;
  }

  get hasReaders(): boolean {
    return this.#all.keys().some((outlet) => outlet.hasReaders);
  }

  /** Returns a function that removes it. */
  add(outlet: TelemetryOutlet, traits: OutletTraits): () => void {
    this.#all.set(outlet, traits);
    outlet.onReadersChange((begins) => this.#onChange(begins));
    return () => {
      this.#all.delete(outlet);
      this.#onChange(false);
    };
  }

  retain(topic: string, payload: string | undefined): void {
    for (const outlet of this.#all.keys()) if (outlet.hasReaders) outlet.retain(topic, payload);
  }

  /** A discovery message, made only for outlets that want it. */
  announce(topic: string, message: (traits: OutletTraits) => object): void {
    for (const [outlet, traits] of this.#all)
      if (outlet.hasReaders) outlet.retain(topic, traits.homeAssistant ? JSON.stringify(message(traits)) : "");
  }

  publish(topic: string, payload: string): void {
    for (const outlet of this.#all.keys()) if (outlet.hasReaders) outlet.publish(topic, payload);
  }
}
