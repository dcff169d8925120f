/**
 * Reads an image's `HEALTHCHECK` from Podman's store. Podman's API omits the check of an image in the OCI format, which
 * most registries serve, but the store has the image's original configuration.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type Dockerode from "dockerode";
import { z } from "zod";
import type { ImageHealthCheck } from "#agent/ports/runtime.ts";
import { base64OfText } from "#api/meta/base64.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { callEngine } from "../docker/docker-errors.ts";
import { parseHealthCheck } from "../docker/image-health-check.ts";

const storeSchema = z.object({ DockerRootDir: z.string(), Driver: z.string() });
const imageSchema = z.object({ config: z.unknown() });

/** Returns a function that reads the check of an image by its id, such as `sha256:…`. */
export function createHealthCheckReader(docker: Dockerode): (id: string) => Promise<ImageHealthCheck | undefined> {
  let store: z.infer<typeof storeSchema> | undefined;
  return async (id) => {
    store ??= storeSchema.parse(await callEngine(() => docker.info()));
    // The id is the digest of the configuration. The store names a file by `=` and its digest in Base64.
    const path = join(store.DockerRootDir, `${store.Driver}-images`, id.replace("sha256:", ""), `=${base64OfText(id)}`);
    const text = await readFile(path, "utf8").catch((thrown: unknown) => {
      // The file is missing if the image lies in an additional store.
      if (thrown instanceof Error && "code" in thrown && thrown.code === "ENOENT") return "";
      throw thrown;
    });
    return parseHealthCheck(jsonAs(imageSchema, text)?.config);
  };
}
