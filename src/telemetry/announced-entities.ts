/**
 * Remembers the update entities that were announced on one broker. Home Assistant keeps an entity that a discovery message
 * leaves out, and drops one that is listed with only its platform. A board's sensors are never dropped: a missing
 * measurement does not prove that they are gone.
 */
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";
import { updateEntityPrefix } from "./topics/discovery.ts";

export interface DiscoveryMessage {
  readonly components: object;
}

/** Removals stay in a device's retained message, because Home Assistant may be off when they are first published. */
const removalsMax = 16;

const messageSchema = z.object({ components: z.record(z.string(), z.unknown()) });

export class AnnouncedEntities {
  /** The keys of present and removed entities, by discovery topic. The oldest removal comes first. */
  readonly #keys: Map<string, readonly string[]>;
  readonly #onChange: (() => void) | undefined;

  /** For a broker that retains nothing across a restart, `saved` has the `keys` as of the last `onChange`. */
  constructor(saved: Readonly<Record<string, readonly string[]>> = {}, onChange?: () => void) {
    this.#keys = new Map(Object.entries(saved));
    this.#onChange = onChange;
  }

  get keys(): Readonly<Record<string, readonly string[]>> {
    return Object.fromEntries(this.#keys);
  }

  /** Takes note of a message that the broker has retained from an earlier connection or leader. */
  recall(topic: string, payload: Uint8Array): void {
    const message = jsonAs(messageSchema, payload);
    if (message !== undefined) this.#remember(topic, message);
  }

  /** Adds the removal of each entity that the device has had, and has no longer. */
  withRemovals(topic: string, message: DiscoveryMessage): DiscoveryMessage {
    const removed = this.#keys.get(topic)?.filter((key) => !Object.hasOwn(message.components, key)) ?? [];
    const removals = Object.fromEntries(removed.slice(-removalsMax).map((key) => [key, { platform: "update" }]));
    const whole = { ...message, components: { ...removals, ...message.components } };
    this.#remember(topic, whole);
    return whole;
  }

  forget(topic: string): void {
    if (this.#keys.delete(topic)) this.#onChange?.();
  }

  #remember(topic: string, { components }: DiscoveryMessage): void {
    const keys = Object.keys(components).filter((key) => key.startsWith(updateEntityPrefix));
    if (keys.length === 0 || sameJson(keys, this.#keys.get(topic))) return;
    this.#keys.set(topic, keys);
    this.#onChange?.();
  }
}
