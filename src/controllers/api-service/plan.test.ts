import { describe, expect, it } from "vitest";
import { customResourceDefinitionResource } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { type ApiService, apiServiceResource } from "#api/kinds/apiregistration/api-service.ts";
import { endpointsResource } from "#api/kinds/endpoints.ts";
import { serviceResource } from "#api/kinds/service.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { builtInKinds } from "#daemon/lists/kinds.ts";
import { planLocalApiServices } from "./local-api-services.ts";
import { checkApiServiceAvailability } from "./plan.ts";

const metadata = { name: "zoo", namespace: "default" };
function apiService(group: string): ApiService {
  const service = { namespace: "default", name: "zoo" };
  const spec = { group, version: "v1", groupPriorityMinimum: 100, versionPriority: 100, service };
  return apiServiceResource.schema.parse({
    apiVersion: "apiregistration.k8s.io/v1",
    kind: "APIService",
    metadata: { name: `v1.${group}` },
    spec,
  });
}
const withPort = (port: number) =>
  serviceResource.schema.parse({
    apiVersion: "v1",
    kind: "Service",
    metadata,
    spec: { ports: [{ port, name: "api" }] },
  });
const endpoints = (subsets: readonly object[]) =>
  endpointsResource.schema.parse({ apiVersion: "v1", kind: "Endpoints", metadata, subsets });

it("the fleet's own APIs are listed by their names, without reading the schemas of custom kinds", () => {
  const definition = parseOrRefuse(customResourceDefinitionResource, {
    metadata: { name: "dogs.example.com" },
    spec: {
      group: "example.com",
      scope: "Namespaced",
      names: { plural: "dogs", kind: "Dog" },
      versions: [
        { name: "v1", served: true, storage: true },
        { name: "v0", served: false, storage: false },
      ],
    },
    status: { conditions: [{ type: "Established", status: "True" }] },
  });
  for (const version of definition.spec.versions)
    Object.defineProperty(version, "schema", {
      get() {
        throw new Error("schemas are long, and there may be hundreds");
      },
    });
  const names = planLocalApiServices(new Map(), [definition], builtInKinds).create.map(({ metadata }) => metadata.name);
  expect(names).toContain("v1.apps");
  expect(names.filter((name) => name.endsWith("example.com"))).toEqual(["v1.example.com"]);
});

describe("an API of an extension", () => {
  it.each([
    ["ServicePortError", withPort(80), undefined, 'service/zoo in "default" is not listening on port 443'],
    ["EndpointsNotFound", withPort(443), undefined, 'cannot find endpoints for service/zoo in "default"'],
    [
      "MissingEndpoints",
      withPort(443),
      endpoints([{ notReadyAddresses: [{ ip: "10.42.0.7" }], ports: [{ port: 443, name: "api" }] }]),
      'endpoints for service/zoo in "default" have no addresses with port name "api"',
    ],
  ])("cannot be used: %s", (reason, service, found, message) => {
    expect(checkApiServiceAvailability(apiService("example.com"), { service, endpoints: found }, builtInKinds)).toEqual(
      {
        type: "decided",
        condition: { type: "Available", status: "False", reason, message },
      },
    );
  });

  it("is not asked for what the API server serves itself", () => {
    expect(
      checkApiServiceAvailability(apiService("apps"), { service: undefined, endpoints: undefined }, builtInKinds),
    ).toMatchObject({
      condition: { status: "True", reason: "Local" },
    });
  });
});
