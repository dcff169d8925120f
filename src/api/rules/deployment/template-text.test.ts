import { expect, it } from "vitest";
import { podTemplateSpecSchema } from "../../kinds/pod-template.ts";
import { canonicalTemplateText } from "./template-text.ts";

const template = (resources: object, port: object) =>
  podTemplateSpecSchema.parse({
    spec: {
      hostNetwork: true,
      containers: [{ name: "a", image: "b:1", resources, ports: [{ containerPort: 80, ...port }] }],
    },
  });

it("is the same for a template that an earlier release stored with the defaults of pods in it", () => {
  const limits = { memory: "512Mi" };
  const stored = template({ limits, requests: limits }, { hostPort: 80 });
  expect(canonicalTemplateText(template({ limits }, {}))).toBe(canonicalTemplateText(stored));
  expect(canonicalTemplateText(template({ limits, requests: { memory: "1Mi" } }, {}))).not.toBe(
    canonicalTemplateText(stored),
  );
});
