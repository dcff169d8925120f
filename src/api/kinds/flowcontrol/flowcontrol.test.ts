import { describe, expect, it } from "vitest";
import { cells, created, createErrors, kindUnderTest } from "#test/support/api/kind-under-test.ts";

const apiVersion = "flowcontrol.apiserver.k8s.io/v1";
const metadata = { name: "batch" };

describe("a FlowSchema", () => {
  const schema = kindUnderTest(apiVersion, "FlowSchema");
  const priorityLevelConfiguration = { name: "batch" };
  const subjects = [{ kind: "Group", group: { name: "*" } }];

  it("gets a precedence, and shows where its requests belong", () => {
    const spec = { priorityLevelConfiguration, distinguisherMethod: { type: "ByUser" } };
    expect(created(schema, { metadata, spec }).spec).toEqual({ ...spec, matchingPrecedence: 1000 });
    expect(cells(schema, { metadata, spec }, 0)).toMatchObject({
      PriorityLevel: "batch",
      MatchingPrecedence: 1000,
      DistinguisherMethod: "ByUser",
      MissingPL: "?",
    });
  });

  it.each([
    [{ matchingPrecedence: 0 }, "spec.matchingPrecedence: Invalid value: 0: must be between 1 and 10000, inclusive"],
    [{ rules: [{ subjects }] }, "spec.rules[0]: Required value: at least one of resourceRules"],
    [{ rules: [{ nonResourceRules: [{ verbs: ["*"] }] }] }, "spec.rules[0].subjects: Required value"],
    [{ priorityLevelConfiguration: {} }, "spec.priorityLevelConfiguration.name: Required value"],
  ])("is refused with %j", (change, message) => {
    const errors = createErrors(schema, { metadata, spec: { priorityLevelConfiguration, ...change } });
    expect(errors.join("\n")).toContain(message);
  });
});

describe("a PriorityLevelConfiguration", () => {
  const level = kindUnderTest(apiVersion, "PriorityLevelConfiguration");

  it("gets the limits that Kubernetes gives it", () => {
    const spec = { type: "Limited", limited: { limitResponse: { type: "Queue" } } };
    expect(created(level, { metadata, spec }).spec.limited).toEqual({
      nominalConcurrencyShares: 30,
      lendablePercent: 0,
      limitResponse: { type: "Queue", queuing: { queues: 64, handSize: 8, queueLengthLimit: 50 } },
    });
    expect(cells(level, { metadata, spec }, 0)).toMatchObject({ NominalConcurrencyShares: "30", Queues: "64" });
    expect(cells(level, { metadata, spec: { type: "Exempt" } }, 0)).toMatchObject({ Queues: "<none>" });
  });

  it.each([
    [{ type: "Limited" }, "spec.limited: Required value"],
    [{ type: "Exempt", limited: { limitResponse: { type: "Reject" } } }, "spec.limited: Forbidden"],
    [{ type: "Limited", exempt: {}, limited: { limitResponse: { type: "Reject" } } }, "spec.exempt: Forbidden"],
  ])("is refused with %j", (spec, message) => {
    expect(createErrors(level, { metadata, spec }).join("\n")).toContain(message);
  });
});
