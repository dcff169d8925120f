/** Decides when a board renews a certificate that is not due by its own clock, because a clock is or was wrong. */
import { X509Certificate } from "node:crypto";
import { doublingMs } from "#lib/backoff.ts";
import { isFromFuture } from "#lib/dates.ts";
import type { FleetClock } from "#lib/fleet-clock.ts";
import { signedAtMs } from "#platform/pki/validity.ts";

const dayMs = 86_400_000;
const retryDelays = { delayMsMin: 60_000, delayMsMax: 3_600_000 };
/** A board that has just started needs some time to connect. */
const connectMsMax = 30_000;

export interface DoubtOptions {
  readonly clock: Pick<FleetClock, "certainMs" | "monotonicMs">;
  /** Whether this is an ordinary board without a link to a voter. */
  readonly isCutOff: () => boolean;
}

export class CertificateDoubts {
  readonly #options: DoubtOptions;
  readonly #startedMs: number;
  #failures = 0;
  #pauseEndMs = Number.NEGATIVE_INFINITY;

  constructor(options: DoubtOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
  }

  /** Calls `renew` if the certificate is doubtful. A failure is no fault: the certificate may be good, and the link down. */
  async renewIfDoubtful(certificatePem: string, renew: () => Promise<void>): Promise<void> {
    const { clock } = this.#options;
    if (!this.#isDoubtful(certificatePem)) {
      this.#failures = 0;
      this.#pauseEndMs = Number.NEGATIVE_INFINITY;
      return;
    }
    if (clock.monotonicMs() < this.#pauseEndMs) return;
    try {
      await renew();
      // If the doubt stays, its cause is another one. Each renewal is a write.
      this.#pauseEndMs = clock.monotonicMs() + dayMs;
    } catch {
      this.#pauseEndMs = clock.monotonicMs() + doublingMs(retryDelays, this.#failures);
      this.#failures += 1;
    }
  }

  #isDoubtful(certificatePem: string): boolean {
    const { clock, isCutOff } = this.#options;
    const { certainMs } = clock;
    // Without the date, a board cannot tell that voters refuse its certificate as expired.
    if (certainMs === undefined) return isCutOff() && clock.monotonicMs() - this.#startedMs >= connectMsMax;
    // A certificate from the future would set the floor of the clock at each start.
    return isFromFuture(signedAtMs(new X509Certificate(certificatePem).validToDate), certainMs);
  }
}
