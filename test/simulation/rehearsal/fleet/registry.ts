/** The registry of the rehearsal's application. Its versions are the patch numbers of 1.0. */
import type { OpenRegistry } from "#capabilities/updates/leader/workload-looks.ts";

export function imageOf(version: number): string {
  return `registry.example/notes:1.0.${version}`;
}

/** Takes a tag, a digest, or an image with either. */
export function versionOf(reference: string): number {
  return Number(/(?:1\.0\.|sha256:(?=\d{64}))(\d+)/.exec(reference)?.[1]);
}

export class Registry {
  readonly #areBroken = [false];

  publish(isBroken: boolean): number {
    return this.#areBroken.push(isBroken) - 1;
  }

  isBroken(version: number): boolean {
    return this.#areBroken[version] === true;
  }

  readonly open: OpenRegistry = async () => ({
    listTags: async () => this.#areBroken.map((_, version) => `1.0.${version}`),
    find: async (reference) => ({ digest: `sha256:${`${versionOf(reference)}`.padStart(64, "0")}`, size: 1 }),
    readCreatedMs: async () => undefined,
    readBuilds: async ({ digest }, architectures) => new Map(architectures.map((each) => [each, digest])),
  });
}
