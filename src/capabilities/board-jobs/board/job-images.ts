/** Fetches the images of one version of a BoardJob before its runs, and names them to the disk's clean-up. */
import type { AgentContext } from "#agent/agent-context.ts";
import { ImagePrefetch } from "#agent/pod/image-prefetch.ts";
import { namesOfBuilds } from "#agent/pod/pod-image.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";

export interface Lack {
  readonly message: string;
  /** Whether it will pass without a person, so that it is not worth a report. */
  readonly isPassing?: boolean;
}

export class JobImages {
  readonly #context: AgentContext;
  readonly #onChange: () => void;
  #prefetch: ImagePrefetch | undefined;
  #version = "";

  constructor(context: AgentContext, onChange: () => void) {
    this.#context = context;
    this.#onChange = onChange;
  }

  /** Begins or continues to fetch. Returns why a run could not start. */
  fetch(model: Pod, version: string): Lack | undefined {
    if (version !== this.#version) this.end();
    this.#version = version;
    this.#prefetch ??= new ImagePrefetch(this.#context, undefined, this.#onChange);
    this.#prefetch.update([model], true);
    const { images, state } = this.#prefetch;
    const missing = imageUsesOf(model).find(({ image }) => !images.has(image));
    if (missing === undefined) return undefined;
    if (typeof state === "string" || state.reason === "Fetching")
      return { message: `the board was still fetching the image ${missing.image}`, isPassing: true };
    return { message: `cannot get the image ${missing.image}: ${state.message}` };
  }

  /** The fetched image, so that a run asks neither a voter nor a registry. */
  readonly findFetched: NonNullable<AgentContext["savedImage"]> = (reference) => {
    const { id, digest } = this.#prefetch?.images.get(reference) ?? {};
    return id === undefined ? undefined : { id, ...(digest !== undefined && { digest }) };
  };

  listNeeded(model: Pod): readonly string[] {
    const names = imageUsesOf(model).map(({ image }) => image);
    return [...names, ...namesOfBuilds(model, this.#context), ...(this.#prefetch?.imageIds ?? [])];
  }

  end(): void {
    this.#prefetch?.end();
    this.#prefetch = undefined;
  }
}
