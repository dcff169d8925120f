/** Replaces `load-dockerode.ts` in bundles, where `scripts/lean-packages.ts` removes dockerode's unused dependencies. */
import Dockerode from "dockerode";
import type { loadDockerode as fromSource } from "./load-dockerode.ts";

export const loadDockerode: typeof fromSource = (socketPath) => new Dockerode({ socketPath });
