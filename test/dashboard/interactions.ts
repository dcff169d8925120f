/** How long a page takes from what a person does to what the person sees, as Chromium's event timing measures it. */

import type { Page } from "playwright-core";
import { openView } from "./open-view.ts";

/** Events that took less are not told of by the browser. */
const thresholdMs = 16;

const observe = `
  globalThis.__interactions = [];
  globalThis.__observer?.disconnect();
  globalThis.__observer = new PerformanceObserver((list) => {
    for (const { name, duration, interactionId } of list.getEntries()) {
      if (interactionId > 0) globalThis.__interactions.push({ name, duration, interactionId });
    }
  });
  globalThis.__observer.observe({ type: "event", durationThreshold: ${thresholdMs}, buffered: false });
`;

interface Entry {
  readonly name: string;
  readonly duration: number;
  readonly interactionId: number;
}

export interface Latencies {
  readonly count: number;
  readonly p50Ms: number;
  readonly p95Ms: number;
  readonly maxMs: number;
}

/**
 * Wanders through every view of a large fleet, `rounds` times. `beat` is called before each step, so that the fleet goes
 * on talking meanwhile.
 */
export function wander(page: Page, rounds: number, beat: () => void): Promise<Latencies> {
  return measureSteps(page, beat, (step) => visitViews(page, rounds, step));
}

type Step = (act: () => Promise<unknown>) => Promise<void>;

async function visitViews(page: Page, rounds: number, step: Step): Promise<void> {
  const view = async (name: string) => {
    await step(() => openView(page, name));
    await page.getByRole("heading", { level: 1, name }).waitFor();
  };
  for (let round = 0; round < rounds; round += 1) {
    await view("Fleet");
    await view("Boards");
    await page.getByLabel("Filter boards").focus();
    for (const key of ["p", "i", "-", "1", "7", "Backspace", "Backspace"]) await step(() => page.keyboard.press(key));
    await step(() => page.getByRole("button", { name: /^With problems/ }).click());
    await step(() => page.getByRole("button", { name: /^All \d/ }).click());
    await step(() => page.getByRole("link", { name: "pi-17", exact: true }).click());
    await page.getByRole("heading", { level: 1, name: "pi-17" }).waitFor();
    await view("Applications");
    await step(() => page.getByRole("link", { name: "hello", exact: true }).click());
    await page.getByRole("heading", { level: 1, name: "hello" }).waitFor();
    await view("Pods");
    await page.getByLabel("Filter pods").focus();
    for (const key of ["h", "e", "l", "0", "Backspace"]) await step(() => page.keyboard.press(key));
    await step(() => page.mouse.wheel(0, 20_000));
    await view("Services");
    await view("Storage");
    await view("Attention");
  }
}

/** Types into the filter of the page of boards, presses each of its buttons, and ticks all boards, `rounds` times. */
export function filterBoards(page: Page, rounds: number): Promise<Latencies> {
  return measureSteps(
    page,
    () => {},
    async (step) => {
      for (let round = 0; round < rounds; round += 1) {
        await page.getByLabel("Filter boards").focus();
        for (const key of [..."pi-17", ...Array<string>(5).fill("Backspace")])
          await step(() => page.keyboard.press(key));
        for (const mark of ["Behind", "Pinned", "Offline", "Hot", "Full"]) {
          await step(() => page.getByRole("button", { name: mark }).click());
          await step(() => page.getByRole("button", { name: /^All \d/ }).click());
        }
        await step(() => page.getByLabel("Tick all").check());
        await step(() => page.getByLabel("Tick all").uncheck());
      }
    },
  );
}

/** The page applies its messages in an animation frame. A posted message arrives when that frame has been drawn. */
const observeUpdates = `
  globalThis.__updates = [];
  const requestFrame = requestAnimationFrame;
  globalThis.requestAnimationFrame = (apply) => requestFrame((time) => {
    const startMs = performance.now();
    apply(time);
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => globalThis.__updates.push(performance.now() - startMs);
    port2.postMessage(undefined);
  });
`;

/** How long the open page takes to apply a batch of messages and draw it, for the next `count` batches. */
export async function watchUpdates(page: Page, count: number): Promise<Latencies> {
  await page.evaluate(observeUpdates);
  const readDurations = (): Promise<number[]> => page.evaluate("globalThis.__updates");
  for (let second = 0; (await readDurations()).length < count; second += 1) {
    if (second > count) throw new Error("the page gets no updates");
    await page.waitForTimeout(1_000);
  }
  return summarize(await readDurations());
}

async function measureSteps(page: Page, beat: () => void, run: (step: Step) => Promise<void>): Promise<Latencies> {
  await page.evaluate(observe);
  let steps = 0;
  const step = async (act: () => Promise<unknown>) => {
    beat();
    steps += 1;
    await act();
  };
  await run(step);
  // Entries come when their frame has been painted.
  await page.evaluate("new Promise((done) => requestAnimationFrame(() => setTimeout(done, 50)))");
  const entries: readonly Entry[] = await page.evaluate("globalThis.__interactions");
  const longest = new Map<number, number>();
  for (const { interactionId, duration } of entries) {
    longest.set(interactionId, Math.max(duration, longest.get(interactionId) ?? 0));
  }
  const told = Array.from(longest.values());
  // Those that nothing was told of were faster than the threshold.
  return summarize([...told, ...Array.from({ length: Math.max(steps - told.length, 0) }, () => thresholdMs)]);
}

function summarize(unsorted: readonly number[]): Latencies {
  const durations = unsorted.map(Math.round).sort((one, other) => one - other);
  const at = (share: number) => durations[Math.min(Math.floor(share * durations.length), durations.length - 1)] ?? 0;
  return { count: durations.length, p50Ms: at(0.5), p95Ms: at(0.95), maxMs: at(1) };
}
