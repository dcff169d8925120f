/** Reads the `HEALTHCHECK` from an image's configuration. */
import { z } from "zod";
import type { ImageHealthCheck } from "#agent/ports/runtime.ts";

/** Timers cannot wait for much more than 24 days. */
const secondsMax = 7 * 86_400;

const nanosecondsAsSeconds = z
  .number()
  .nonnegative()
  .catch(0)
  .transform((nanoseconds) => Math.min(secondsMax, Math.ceil(nanoseconds / 1e9)));

const configSchema = z.object({
  Shell: z.array(z.string()).min(1).catch(["/bin/sh", "-c"]),
  Healthcheck: z.object({
    Test: z.array(z.string()),
    Interval: nanosecondsAsSeconds,
    Timeout: nanosecondsAsSeconds,
    StartPeriod: nanosecondsAsSeconds,
    StartInterval: nanosecondsAsSeconds,
    Retries: z.int().nonnegative().catch(0),
  }),
});

/** Returns undefined if the image has no check, or has switched it off with `NONE`. */
export function parseHealthCheck(config: unknown): ImageHealthCheck | undefined {
  const { Shell: shell = [], Healthcheck: check } = configSchema.safeParse(config).data ?? {};
  const [kind, ...words] = check?.Test ?? [];
  if (check === undefined || words.length === 0 || (kind !== "CMD" && kind !== "CMD-SHELL")) return undefined;
  return {
    command: kind === "CMD" ? words : [...shell, ...words],
    intervalSeconds: check.Interval,
    timeoutSeconds: check.Timeout,
    retries: check.Retries,
    startPeriodSeconds: check.StartPeriod,
    startIntervalSeconds: check.StartInterval,
  };
}
