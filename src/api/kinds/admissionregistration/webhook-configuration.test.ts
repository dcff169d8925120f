import { describe, expect, it } from "vitest";
import { cells, created, createErrors, kindUnderTest, updateErrors } from "#test/support/api/kind-under-test.ts";

const metadata = { name: "policy" };
const group = "admissionregistration.k8s.io";
const mutating = kindUnderTest(`${group}/v1`, "MutatingWebhookConfiguration");
const validating = kindUnderTest(`${group}/v1`, "ValidatingWebhookConfiguration");
const rule = { operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] };
const service = { namespace: "default", name: "hook" };

const webhook = (more: object = {}) => ({
  name: "pods.policy.example.com",
  clientConfig: { service },
  rules: [rule],
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
  ...more,
});
const errors = (...webhooks: object[]) => createErrors(validating, { metadata, webhooks });

describe("a webhook configuration", () => {
  it("gets Kubernetes' defaults", () => {
    expect(created(mutating, { metadata, webhooks: [webhook()] }).webhooks[0]).toMatchObject({
      failurePolicy: "Fail",
      matchPolicy: "Equivalent",
      timeoutSeconds: 10,
      reinvocationPolicy: "Never",
      namespaceSelector: {},
      objectSelector: {},
      rules: [{ scope: "*" }],
      clientConfig: { service: { port: 443 } },
    });
  });

  it.each<[object, string]>([
    [{ name: "" }, "name: Required value"],
    [{ name: "a.b" }, 'name: Invalid value: "a.b": should be a domain with at least three segments separated by dots'],
    [{ clientConfig: {} }, "clientConfig: Required value: exactly one of url or service is required"],
    [
      { clientConfig: { url: "http://a.example.com" } },
      "clientConfig.url: Invalid value: \"http\": 'https' is the only allowed URL scheme; desired format: https://host[/path]",
    ],
    [
      { clientConfig: { url: "https://:x@a.example.com/b" } },
      'clientConfig.url: Invalid value: "…": user information is not permitted in the URL',
    ],
    [
      { clientConfig: { url: "https://a.example.com/b?c=d" } },
      'clientConfig.url: Invalid value: "c=d": query parameters are not permitted in the URL',
    ],
    [
      { clientConfig: { service: { ...service, path: "a" } } },
      "clientConfig.service.path: Invalid value: \"a\": must start with a '/'",
    ],
    [
      { clientConfig: { service: { ...service, path: "/a//b" } } },
      'clientConfig.service.path: Invalid value: "/a//b": segment[1] may not be empty',
    ],
    [{ sideEffects: undefined }, "sideEffects: Required value: must specify one of None, NoneOnDryRun"],
    [{ timeoutSeconds: 31 }, "timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds"],
    [{ admissionReviewVersions: [] }, "admissionReviewVersions: Required value: must specify one of v1, v1beta1"],
    [{ admissionReviewVersions: ["v1", "v1"] }, 'admissionReviewVersions[1]: Invalid value: "v1": duplicate version'],
    [{ rules: [{ ...rule, operations: [] }] }, "rules[0].operations: Required value"],
    [
      { rules: [{ ...rule, operations: ["READ"] }] },
      'rules[0].operations[0]: Unsupported value: "READ": supported values: "*", "CONNECT", "CREATE", "DELETE", "UPDATE"',
    ],
    [
      { rules: [{ ...rule, apiGroups: ["*", "apps"] }] },
      'rules[0].apiGroups: Invalid value: ["*","apps"]: if \'*\' is present, must not specify other API groups',
    ],
    [
      { rules: [{ ...rule, resources: ["pods/*", "pods/log"] }] },
      "rules[0].resources[1]: Invalid value: \"pods/log\": if 'pods/*' is present, must not specify pods/log",
    ],
    [
      { rules: [{ ...rule, resources: ["*", "pods"] }] },
      'rules[0].resources: Invalid value: ["*","pods"]: if \'*\' is present, must not specify other resources without subresources',
    ],
    [{ matchConditions: [{ name: "a b", expression: "true" }] }, "matchConditions[0].name: Invalid value: "],
  ])("refuses %j", (more, message) => {
    expect(errors(webhook(more))).toEqual([expect.stringContaining(`webhooks[0].${message}`)]);
  });

  it("names each webhook once", () => {
    expect(errors(webhook(), webhook())).toEqual(['webhooks[1].name: Duplicate value: "pods.policy.example.com"']);
  });

  it("that is stored with side effects may go on having some, and no other one gets them", () => {
    const unknown = { metadata, webhooks: [webhook({ sideEffects: "Unknown" })] };
    expect(updateErrors(validating, unknown, { metadata, webhooks: [webhook({ sideEffects: "Some" })] })).toEqual([]);
    expect(updateErrors(validating, { metadata, webhooks: [webhook()] }, unknown)).toEqual([
      'webhooks[0].sideEffects: Unsupported value: "Unknown": supported values: "None", "NoneOnDryRun"',
    ]);
  });

  it("shows the number of its webhooks", () => {
    expect(cells(validating, { metadata, webhooks: [webhook()] }, 0)).toMatchObject({ Webhooks: 1 });
  });
});
