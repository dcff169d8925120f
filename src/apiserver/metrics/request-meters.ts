/** Counts HTTPS requests, and measures how long their answers take. */
import type { IncomingMessage } from "node:http";
import type { AnyResource } from "#api/resource.ts";
import type { Clock } from "#lib/clock.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import { describeRequest } from "./describe-request.ts";

const countHelp = "Requests over HTTPS, by method and status; 0 for those that their client gave up.";
const durationHelp = "Requests over HTTPS, from their first line to the end of the answer.";
/** The histogram's bucket bounds, in seconds. */
const bounds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];
/** The HTTP methods with their own label. All others count as OTHER, so that clients cannot create endless series. */
const methods: ReadonlySet<string> = new Set(["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"]);

export class RequestMeters {
  readonly #registry: MetricRegistry;
  readonly #clock: Clock;
  readonly #kinds: () => readonly AnyResource[];

  constructor(registry: MetricRegistry, clock: Clock, kinds: () => readonly AnyResource[]) {
    this.#registry = registry;
    this.#clock = clock;
    this.#kinds = kinds;
  }

  /** Starts timing a request. Call the result with the final status, or 0 if the client left before one was sent. */
  begin({ method = "", url = "" }: IncomingMessage): (code: number) => void {
    const beganMs = this.#clock.monotonicMs();
    const verb = verbOf(method, url);
    const isBrief = verb !== "WATCH";
    const endWork = isBrief ? this.#registry.work?.begin(() => describeRequest(verb, url, this.#kinds())) : undefined;
    return (code) => {
      endWork?.();
      this.#registry.counter("bramble_api_requests_total", countHelp, { verb, code: String(code) }).inc();
      // Watches and followed logs are left out: their duration depends on the client.
      if (!isBrief) return;
      const seconds = (this.#clock.monotonicMs() - beganMs) / 1_000;
      this.#registry.histogram("bramble_api_request_duration_seconds", durationHelp, bounds, { verb }).observe(seconds);
    };
  }
}

function verbOf(method: string, url: string): string {
  if (!methods.has(method)) return "OTHER";
  return method === "GET" && /[?&](?:watch|follow)=(?:1|true)/.test(url) ? "WATCH" : method;
}
