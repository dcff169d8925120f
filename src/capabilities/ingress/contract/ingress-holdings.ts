/** The certificates and passwords of the Ingresses that a stolen board served. */
import { ingressResource } from "#api/kinds/networking/ingress.ts";
import { ingressClassResource } from "#api/kinds/networking/ingress-class.ts";
import { type HoldingFinder, secretHolding } from "#capabilities/theft/contract/holding.ts";
import { servedIngresses } from "./ingress-class.ts";
import { certificateSecrets, secretsOfIngress } from "./ingress-routes.ts";

const keyAdvice = "Get a certificate for a new key, and revoke the old one. For an ordered one, delete the Secret.";

export const ingressHoldings: HoldingFinder = {
  subject: "TLS keys of Ingresses",
  async find({ node, list }) {
    const served = servedIngresses(
      node?.metadata.labels,
      await list(ingressResource),
      await list(ingressClassResource),
    );
    return served.flatMap((ingress) =>
      secretsOfIngress(ingress).map((key) => {
        const [namespace = "", name = ""] = key.split("/");
        return certificateSecrets(ingress).includes(key)
          ? secretHolding(namespace, name, `the TLS key of the Ingress ${ingress.metadata.name}`, keyAdvice)
          : secretHolding(namespace, name, `the passwords of the Ingress ${ingress.metadata.name}`);
      }),
    );
  },
};
