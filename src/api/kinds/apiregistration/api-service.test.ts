import { describe, expect, it } from "vitest";
import { cells, created, createErrors } from "#test/support/api/kind-under-test.ts";
import { apiServiceResource } from "./api-service.ts";

const spec = { group: "example.com", version: "v1", groupPriorityMinimum: 1000, versionPriority: 100 };
const metadata = { name: "v1.example.com" };
const service = { namespace: "default", name: "zoo" };

describe("an APIService", () => {
  it("is available from the start where the API server itself serves it", () => {
    const local = created(apiServiceResource, { metadata, spec });
    expect(local.status.conditions).toMatchObject([{ type: "Available", status: "True", reason: "Local" }]);
    expect(cells(apiServiceResource, local, 0)).toMatchObject({ Service: "Local", Available: "True" });
  });

  it("names its Service, and why it is not available", () => {
    const remote = created(apiServiceResource, { metadata, spec: { ...spec, service } });
    expect(remote.spec.service?.port).toBe(443);
    expect(cells(apiServiceResource, remote, 0)).toMatchObject({ Service: "default/zoo", Available: "Unknown" });
    const conditions = [{ type: "Available", status: "False" as const, reason: "MissingEndpoints" }];
    const down = { ...remote, status: { conditions } };
    expect(cells(apiServiceResource, down, 0)).toMatchObject({ Available: "False (MissingEndpoints)" });
  });

  it.each([
    [
      { metadata: { name: "zoo" }, spec },
      'metadata.name: Invalid value: "zoo": must be `spec.version+"."+spec.group`: "v1.example.com"',
    ],
    [
      { metadata, spec: { ...spec, versionPriority: 0 } },
      "spec.versionPriority: Invalid value: 0: must be positive and less than 1000",
    ],
    [
      { metadata, spec: { ...spec, insecureSkipTLSVerify: true } },
      "spec.insecureSkipTLSVerify: Invalid value: true: local APIServices may not have insecureSkipTLSVerify",
    ],
    [{ metadata, spec: { ...spec, service: { name: "zoo" } } }, "spec.service.namespace: Required value"],
    [
      { metadata, spec: { ...spec, service, caBundle: "Cg==", insecureSkipTLSVerify: true } },
      "spec.insecureSkipTLSVerify: Invalid value: true: may not be true if caBundle is present",
    ],
  ])("refuses %j", (object, error) => {
    expect(createErrors(apiServiceResource, object)).toEqual([error]);
  });
});
