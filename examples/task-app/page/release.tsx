import { useEffect, useState } from 'react';
import { useStatus } from './store.ts';

const HOUR_MS = 3_600_000;

/** Installs the service worker, which then downloads the newest build. */
async function checkForBuild() {
  const registration = await navigator.serviceWorker.register('/service-worker.js');
  await registration.update();
}

/** Offers a reload once the device has a newer build than this tab. Pending updates survive the reload. */
function NewBuild() {
  const [isReady, setIsReady] = useState(false);
  const isConnected = useStatus().connection === 'connected';

  useEffect(() => {
    const { serviceWorker } = navigator;
    // The first worker brings the build that this tab already runs.
    let hasWorker = serviceWorker.controller !== null;
    // After a forced reload, no worker controls the tab although one is active.
    void serviceWorker.getRegistration().then((found) => (hasWorker ||= found?.active != null));
    function onNewWorker() {
      setIsReady(hasWorker);
      hasWorker = true;
    }
    serviceWorker.addEventListener('controllerchange', onNewWorker);
    return () => serviceWorker.removeEventListener('controllerchange', onNewWorker);
  }, []);

  // A tab may stay open for weeks. An upgrade of the cluster ends the connection, and so causes a check.
  useEffect(() => {
    const check = () => void checkForBuild().catch(console.warn);
    check();
    const timer = setInterval(check, HOUR_MS);
    return () => clearInterval(timer);
  }, [isConnected]);

  if (!isReady) return null;
  return (
    <aside aria-live="polite">
      A new version is ready. <button onClick={() => location.reload()}>Reload</button>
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
