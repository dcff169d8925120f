/**
 * The dates of a board. The kernel's date and the fleet's may differ by years, and monotonic time, which is a plain
 * number, has another start. So the compiler refuses to subtract or compare values of two of these clocks.
 *
 * At run time a date is its milliseconds since 1970. Its type is not a branded number, because TypeScript allows
 * arithmetic on any two of those. `<` and `>` work between dates of one clock.
 */
declare const source: unique symbol;

interface DateOf<Source extends string> {
  readonly [source]: Source;
}

/** A date as the fleet knows it: for objects of the API, schedules and certificates. */
export type FleetDate = DateOf<"fleet">;

/** A date by this board's kernel, as the engine, files and WireGuard have it. */
export type KernelDate = DateOf<"kernel">;

type AnyDate = FleetDate | KernelDate;

export function fleetDate(ms: number): FleetDate {
  return ms as unknown as FleetDate;
}

export function kernelDate(ms: number): KernelDate {
  return ms as unknown as KernelDate;
}

/** The milliseconds since 1970, for planners and for the dates that `parseTime` reads from objects. */
export function epochMs(date: FleetDate): number {
  return toMs(date);
}

/** The milliseconds since 1970, to show or to store. They say nothing about the fleet's date. */
export function kernelMs(date: KernelDate): number {
  return toMs(date);
}

/** Negative if `later` is in fact earlier. */
export function msBetween<Kind extends AnyDate>(earlier: Kind, later: NoInfer<Kind>): number {
  return toMs(later) - toMs(earlier);
}

export function laterOf<Kind extends AnyDate>(one: Kind, other: NoInfer<Kind>): Kind {
  return one < other ? other : one;
}

/** Clocks that are about right differ by less than this. */
const skewMsMax = 10 * 60_000;

/** Whether the date of a past event was written by a clock that was ahead. Nothing may wait for such a date. */
export function isFromFuture(dateMs: number, nowMs: number): boolean {
  return dateMs > nowMs + skewMsMax;
}

function toMs(date: AnyDate): number {
  return date as unknown as number;
}
