import { describe, expect, it } from "vitest";
import { aClass, anIngress, aRule } from "#test/support/capabilities/ingress/contract/ingresses.ts";
import { defaultIngressClass, findIngressClass, servesClass } from "./ingress-class.ts";
import { computeIngressRoutes } from "./ingress-routes.ts";

const isDefault = { "ingressclass.kubernetes.io/is-default-class": "true" };
const own = aClass("bramble", "bramble.io/ingress", isDefault, "2026-01-01T00:00:00Z");
const other = aClass("nginx", "k8s.io/ingress-nginx");

describe("the class of an Ingress", () => {
  const rules = [aRule("a.example.org", "web")];
  const older = (name: string) => ({ annotations: { "kubernetes.io/ingress.class": name } });

  it.each([
    ["that it names", anIngress("a", { rules, ingressClassName: "nginx" }), "nginx"],
    ["that its older annotation names", anIngress("a", { rules }, older("nginx")), "nginx"],
    ["that is the default", anIngress("a", { rules }), "bramble"],
    ["none if there is none of that name", anIngress("a", { rules }, older("traefik")), undefined],
  ])("is the one %s", (_, ingress, expected) => {
    expect(findIngressClass(ingress, [other, own])?.metadata.name).toBe(expected);
  });

  it("is the youngest of several defaults", () => {
    const younger = aClass("traefik", "traefik.io/ingress-controller", isDefault, "2026-02-01T00:00:00Z");
    expect(defaultIngressClass([younger, own, other])).toBe(younger);
  });

  it("is served by the boards that it selects, and never by those of another controller", () => {
    const some = aClass("bramble", "bramble.io/ingress", { "bramble.io/boards": "site in (home,garden)" });
    const wrong = aClass("bramble", "bramble.io/ingress", { "bramble.io/boards": "site in (" });
    const labels = { site: "home" };
    expect([own, some, wrong, other].map((each) => servesClass(labels, each))).toEqual([true, true, false, false]);
    expect(servesClass({}, some)).toBe(false);
  });
});

describe("two Ingresses", () => {
  it("with the same host and path: the older one has it, and the younger one is told", () => {
    const first = anIngress("first", { rules: [aRule("a.example.org", "web", "/shop/")] });
    const paths = [aRule("a.example.org", "api", "/shop"), aRule("a.example.org", "api", "/shop", "Exact")];
    const second = anIngress("second", { rules: paths });
    const { routes, problems } = computeIngressRoutes([first, second]);
    expect(routes.map(({ path, service }) => [path?.kind, service.name])).toEqual([
      ["prefix", "web"],
      ["exact", "api"],
    ]);
    expect(problems).toEqual([
      {
        ingress: second,
        reason: "PathTaken",
        message:
          "a.example.org/shop is routed elsewhere by the older Ingress default/first: remove it from one of the two",
      },
    ]);
  });
});
