/** Creates a link and a token with which the holder of a grant signs in. Neither can be shown again. */
import { useEffect, useRef } from "preact/hooks";
import { createInvitation, linkMinutes } from "#protocol/access/sign-in-links.ts";
import { secureRandom } from "../../link/secure-random.ts";
import { Command } from "../../parts/command.tsx";
import { Answered, useAnswer } from "../../parts/use-answer.tsx";

export interface Invitee {
  /** The name of the grant. */
  readonly name: string;
  /** The only namespace that the grant covers. */
  readonly namespace: string | undefined;
}

export function SignInLink({ invitee: { name, namespace } }: { readonly invitee: Invitee }) {
  const answer = useAnswer((api) => createInvitation(api.send, name, secureRandom), name);
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => heading.current?.focus(), []);
  // A user with one namespace cannot list namespaces, so the link names it. It stands after the `#`, because a query
  // would reload an open tab, which loses the input of its forms.
  const suffix = namespace === undefined ? "" : `&namespace=${namespace}`;
  return (
    <section class="card prose" aria-labelledby="sign-in-link">
      <h2 id="sign-in-link" ref={heading} tabIndex={-1}>
        Hand this to {name}
      </h2>
      <Answered answer={answer}>
        {({ code, token }) => (
          <>
            <p>This link signs in once, within {linkMinutes} minutes:</p>
            <Command text={`${location.origin}/dashboard/#code=${code}${suffix}`} />
            <p>This token signs in again, for a year. It belongs in a password manager:</p>
            <div class="long-token">
              <Command text={token} />
            </div>
            <p class="quiet">They are shown only now. Revoking the access ends both.</p>
          </>
        )}
      </Answered>
    </section>
  );
}
