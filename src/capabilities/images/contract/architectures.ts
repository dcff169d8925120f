/** Which boards can run an image. */
import { ownValue } from "#lib/own-value.ts";

/** On a pod: `"true"` skips the architecture check, for emulators and images that declare a wrong architecture. */
export const anyArchitectureAnnotation = "bramble.io/any-architecture";

interface PodOrTemplate {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> | undefined } | undefined;
}

export function acceptsAnyArchitecture({ metadata }: PodOrTemplate): boolean {
  return ownValue(metadata?.annotations, anyArchitectureAnnotation) === "true";
}

/** The architectures of the programs that a board runs, its own first. */
export function runnableArchitectures(architecture: string): readonly string[] {
  return [architecture, ...(ownValue({ arm64: ["arm"], amd64: ["386"] }, architecture) ?? [])];
}
