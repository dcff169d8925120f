import { expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { getCopySettings } from "./copy-settings.ts";

const claimWith = (annotations: Record<string, string>) =>
  parseOrRefuse(persistentVolumeClaimResource, {
    metadata: { name: "data", namespace: "default", annotations },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
  });

it("a claim's annotations take precedence over its class's, in any case and with spaces", () => {
  const ofClass = { "bramble.io/copies": "2", "bramble.io/copy-interval": "1h", "bramble.io/promote-after": "5m" };
  const own = {
    "bramble.io/copies": "",
    "bramble.io/copy-interval": " 1H30m\r\n",
    "bramble.io/promote-after": "Never",
  };
  expect(getCopySettings(claimWith(own), { metadata: { annotations: ofClass } })).toMatchObject({
    copies: 2,
    intervalMs: 5_400_000,
    promoteAfterMs: undefined,
  });
});
