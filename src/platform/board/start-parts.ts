/** Starts a list of parts, after checking their order against their declared dependencies. */
import { assert } from "#lib/assert.ts";
import type { BoardServices } from "#lib/parts/part-service.ts";
import type { BoardPart, SharedContext } from "./board-part.ts";

/**
 * Starts the parts in order, and awaits `pause` between them until the link is open. Disposing of `stack` stops them in
 * reverse order, also after a failed start.
 */
export async function startParts(
  parts: readonly BoardPart[],
  context: SharedContext,
  services: BoardServices,
  stack: AsyncDisposableStack,
  pause?: () => Promise<void>,
): Promise<void> {
  const faults = findOrderViolations(parts, services);
  assert(faults.length === 0, `the list of parts is in order, but ${faults.join("; ")}`);
  let isLinkOpen = false;
  for (const part of parts) {
    if (!isLinkOpen) await pause?.();
    isLinkOpen ||= part.opensLink;
    const running = await part.start(context, services);
    stack.defer(() => running.stop());
  }
}

/** Lists the dependencies that the order violates. `services` holds the services that exist before any part starts. */
export function findOrderViolations(parts: readonly BoardPart[], services: BoardServices): readonly string[] {
  const giversOf = (id: symbol, among: readonly BoardPart[]) =>
    among.filter(({ gives }) => gives.some((offer) => offer.id === id));
  const faults: string[] = [];
  for (const [index, { name, needs, startsBefore }] of parts.entries()) {
    for (const { id, giver } of needs) {
      if (giver === "earlier" && giversOf(id, parts).length + services.valuesOf(id).length === 0)
        faults.push(`${name} needs "${id.description}", which no part gives`);
      for (const late of giver === "anyTime" ? [] : giversOf(id, parts.slice(index)))
        faults.push(`${name} needs "${id.description}", so ${late.name} must start before it`);
    }
    for (const early of startsBefore.flatMap(({ id }) => giversOf(id, parts.slice(0, index))))
      faults.push(`${name} must start before ${early.name}`);
  }
  return faults;
}
