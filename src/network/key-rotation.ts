/**
 * Replaces the board's WireGuard key when its Node asks for that. The new key is announced first, so that all boards already
 * accept it when this one begins to use it. Each step can be repeated after an interruption.
 */
import { nextKeyAnnotation, publicKeyAnnotation, rotatedKeyAnnotation } from "#api/mesh-annotations.ts";
import type { Tunnel } from "./ports.ts";
import { rotationAnnotation } from "./render/mesh.ts";

/** How long a new key is announced before it is used. Boards get a changed Node within a second. */
const announcedMs = 10_000;

export type Annotations = Readonly<Record<string, string>>;

export interface RotationStep {
  /** Annotations to add to the board's Node; undefined if nothing has changed. */
  readonly annotations?: Annotations;
  /** The board's new public key, if this step has replaced it. */
  readonly publicKey?: string;
  readonly isSettled: boolean;
}

export class KeyRotation {
  readonly #tunnel: Pick<Tunnel, "nextKey" | "adoptNextKey">;
  #next: string | undefined;
  #hasRead = false;
  #announcedSinceMs: number | undefined;

  constructor(tunnel: Pick<Tunnel, "nextKey" | "adoptNextKey">) {
    this.#tunnel = tunnel;
  }

  /** Runs the next step of the key rotation. `own` has the annotations of the board's Node. */
  async step(own: Annotations, nowMs: number): Promise<RotationStep> {
    if (!this.#hasRead) this.#next = await this.#tunnel.nextKey({ isWanted: false });
    this.#hasRead = true;
    const request = own[rotationAnnotation] ?? "";
    const isRequested = request !== "" && request !== own[rotatedKeyAnnotation];
    if (this.#next === undefined) {
      if (!isRequested) return { isSettled: true };
      this.#next = await this.#tunnel.nextKey({ isWanted: true });
    }
    const next = this.#next ?? "";
    if (own[nextKeyAnnotation] !== next) {
      this.#announcedSinceMs = undefined;
      return { annotations: { [nextKeyAnnotation]: next, [rotatedKeyAnnotation]: request }, isSettled: false };
    }
    this.#announcedSinceMs ??= nowMs;
    if (nowMs - this.#announcedSinceMs < announcedMs) return { isSettled: false };
    const publicKey = await this.#tunnel.adoptNextKey();
    this.#next = undefined;
    this.#announcedSinceMs = undefined;
    return { annotations: { [publicKeyAnnotation]: publicKey, [nextKeyAnnotation]: "" }, publicKey, isSettled: true };
  }
}
