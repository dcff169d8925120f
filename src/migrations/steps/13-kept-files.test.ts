import { expect, it } from "vitest";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { hashWithSalt } from "#capabilities/compose/contract/salt-content.ts";
import { findTrust } from "#capabilities/compose/contract/trusted-files.ts";
import { keptFiles } from "./13-kept-files.ts";

it("keeps the trust in the files that an administrator has applied with release 0.9.0", async () => {
  const files = { "compose.yaml": "Yg==", "previous-compose.yaml": "YQ==" };
  const metadata = { name: "shop-compose-file", uid: "1" };
  const data = { ...files, "templates.json": "e30=" };
  const secret = { apiVersion: "v1", kind: "Secret", metadata, type: "bramble/compose-file", data };
  const record = {
    present: true,
    previous: false,
    digest: await hashWithSalt(JSON.stringify(Object.entries(files)), "1"),
  };
  const annotations = { "bramble.io/trusted-files": JSON.stringify({ [metadata.name]: record }) };
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name: "shop", annotations } };
  expect(await findTrust(namespace, plainObjectSchema.parse(keptFiles.migrateObject(secret)))).toBe(true);
});
