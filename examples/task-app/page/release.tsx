import { useEffect, useState } from 'react';
import { useStatus } from './store.ts';

const MINUTE_MS = 60_000;

type Problem = 'login' | 'installation' | null;

/** Installs the service worker, which downloads the newest build. Returns whether the device then has that build. */
async function install(): Promise<boolean> {
  const registration = await navigator.serviceWorker.register('/service-worker.js');
  if (registration.installing === null) await registration.update();
  const worker = registration.installing;
  if (worker === null) return true;
  await new Promise((resolve) => worker.addEventListener('statechange', resolve, { once: true }));
  return worker.state !== 'redundant';
}

async function checkForBuild(): Promise<Problem> {
  if (await install().catch(console.warn)) return null;
  const probe = { method: 'HEAD', redirect: 'manual', cache: 'no-store' } as const;
  const answer = await fetch('/', probe).catch(() => null);
  // Being offline is no problem.
  if (answer === null) return null;
  const isAtLogin = answer.type === 'opaqueredirect' || [401, 403].includes(answer.status);
  return isAtLogin ? 'login' : 'installation';
}

// The worker leaves this link to a login proxy. Without the query, the page loads offline again.
const LOGIN_LINK = '/?login';
if (location.search === '?login') history.replaceState(null, '', '/');

/** Offers a reload once the device has a newer build than this tab. Pending updates survive the reload. */
function NewBuild() {
  const [isReady, setIsReady] = useState(false);
  const [problem, setProblem] = useState<Problem>(null);
  const { connection, isOutdated } = useStatus();
  const isConnected = connection === 'connected';

  useEffect(() => {
    const { serviceWorker } = navigator;
    // The first worker brings the build that this tab already runs.
    let hasWorker = serviceWorker.controller !== null;
    // After a forced reload, no worker controls the tab although one is active.
    void serviceWorker.getRegistration().then((found) => (hasWorker ||= found?.active != null));
    function onNewWorker() {
      setProblem(null);
      setIsReady(hasWorker);
      hasWorker = true;
    }
    serviceWorker.addEventListener('controllerchange', onNewWorker);
    return () => serviceWorker.removeEventListener('controllerchange', onNewWorker);
  }, []);

  // A tab may stay open for weeks. An upgrade of the cluster ends the connection, and so causes a check.
  useEffect(() => {
    void checkForBuild().then(setProblem);
  }, [isConnected]);

  // The host may get a release later than the cluster.
  const isBehind = problem !== null || isOutdated === true;
  useEffect(() => {
    const check = () => void checkForBuild().then(setProblem);
    const timer = setInterval(check, isBehind ? MINUTE_MS : 60 * MINUTE_MS);
    return () => clearInterval(timer);
  }, [isBehind]);

  if (problem === 'login') {
    return (
      <aside role="alert">
        This site needs a new login. <a href={LOGIN_LINK}>Continue</a>
      </aside>
    );
  }
  if (isReady) {
    return (
      <aside aria-live="polite">
        A new version is ready. <button onClick={() => location.reload()}>Reload</button>
      </aside>
    );
  }
  if (problem === null) return null;
  return (
    <aside role="alert">
      This device could not store the latest version for use without a network. It tries again every
      minute.
    </aside>
  );
}

export function Release() {
  if (import.meta.env.DEV) return null;
  if ('serviceWorker' in navigator) return <NewBuild />;
  return (
    <aside>
      To load without a network, this page needs HTTPS and a browser that allows service workers.
    </aside>
  );
}
