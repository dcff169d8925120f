/** The parts that the trials of the table's rows share. */
import { expect } from "vitest";
import type { LooseReply } from "#test/support/apiserver/test-api.ts";
import type { TwoNamespaces } from "#test/support/two-namespaces.ts";

/** Trials by the title of their row. Each gets a new fleet. */
export type Trials = Readonly<Record<string, (namespaces: TwoNamespaces) => Promise<void>>>;

export async function expectRefused(reply: Promise<LooseReply>, words: string, status = 403): Promise<void> {
  expect(await reply).toMatchObject({ status, body: { message: expect.stringContaining(words) } });
}

export function pod(spec: object = {}, container: object = {}, metadata: object = {}) {
  return { metadata, spec: { containers: [{ name: "app", image: "app:1", ...container }], ...spec } };
}

export function deployment(metadata: object = {}) {
  const labels = { app: "web" };
  return { spec: { selector: { matchLabels: labels }, template: pod({}, {}, { labels, ...metadata }) } };
}

export function service(spec: object = {}, annotations: object = {}) {
  return { metadata: { annotations }, spec: { ports: [{ port: 80 }], ...spec } };
}

export const annotated = (annotations: object) => ({ metadata: { annotations } });
