import { z } from "zod";
import type { EngineFacts } from "#doctor/facts.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { fetchShortBody } from "../../http/http-exchange.ts";

const answerMsMax = 10_000;
const answerBytesMax = 4 * 1024 * 1024;

const infoSchema = z
  .object({
    ServerVersion: z.string(),
    Driver: z.string(),
    CgroupDriver: z.string().default(""),
    MemoryLimit: z.boolean().default(true),
    LiveRestoreEnabled: z.boolean().default(false),
    DockerRootDir: z.string(),
    SecurityOptions: z.array(z.string()).nullish(),
    Swarm: z.object({ LocalNodeState: z.string() }).partial().nullish(),
  })
  .transform(
    (info): EngineFacts => ({
      version: info.ServerVersion,
      storageDriver: info.Driver,
      cgroupDriver: info.CgroupDriver,
      limitsMemory: info.MemoryLimit,
      liveRestore: info.LiveRestoreEnabled,
      dataRoot: info.DockerRootDir,
      securityOptions: info.SecurityOptions ?? [],
      inSwarm: info.Swarm?.LocalNodeState === "active",
    }),
  );

/** Reads the container engine's `/info`; undefined if it gives no valid response. */
export async function readEngineFacts(socketPath: string): Promise<EngineFacts | undefined> {
  const options = { socketPath, stallMs: answerMsMax, signal: new AbortController().signal };
  return jsonAs(infoSchema, await fetchShortBody("http://localhost/info", options, answerBytesMax));
}
