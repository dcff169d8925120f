import type { Attention } from "../../protocol/telemetry/news.ts";

/** A problem that has been found. `since` is set only if an object records when it began; otherwise the plan dates it. */
export type Trouble = Omit<Attention, "since"> & { readonly since?: string };
