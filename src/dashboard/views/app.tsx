/** The whole page: signing in, or the fleet. */
import { useEffect, useState } from "preact/hooks";
import { type FleetFacts, readFleetFacts } from "../link/fleet-facts.ts";
import { readSavedToken } from "../link/kept-token.ts";
import { linkCode, session, signIn } from "../store.ts";
import { Shell } from "./shell.tsx";
import { SignIn, signInErrorMessage } from "./sign-in.tsx";

export function App() {
  const [facts, setFacts] = useState<FleetFacts | undefined>(undefined);
  const [trouble, setTrouble] = useState<string | undefined>(undefined);
  const [isResuming, setResuming] = useState(resumedToken() !== undefined);

  useEffect(() => {
    const resume = async () => {
      const read = await readFleetFacts();
      setFacts(read);
      const token = resumedToken();
      if (token !== undefined) await signIn(token, read);
    };
    void resume()
      .catch((error: unknown) => setTrouble(signInErrorMessage(error)))
      .finally(() => setResuming(false));
  }, []);

  if (session.value !== undefined) return <Shell session={session.value} />;
  if (isResuming) return <p class="waiting">Signing in…</p>;
  return <SignIn facts={facts} trouble={trouble} />;
}

/** Returns the stored token, unless the page was opened with a sign-in link, which takes precedence. */
function resumedToken(): string | undefined {
  return linkCode.peek() === undefined ? readSavedToken() : undefined;
}
