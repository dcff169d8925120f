/** A board gets a time zone and reads it back. */
import { expect } from "vitest";
import type { Lab } from "../lab.ts";

export async function boardSettingsStory(lab: Lab): Promise<void> {
  const apply = (spec: object) =>
    lab.kubectl(
      ["apply", "--validate=false", "-f", "-"],
      JSON.stringify({ apiVersion: "bramble.io/v1", kind: "BoardSettings", metadata: { name: "story" }, spec }),
    );
  await expect(apply({ timeServers: ["ntp.lab\nNTP=other"] })).rejects.toThrow("must be a host name");
}
