/** Renders the page: a header with the user, and either the cluster views or the shop. */

import { epochName } from '../../../base/text/screen-names.js';
import { render } from 'preact';
import { useEffect, useReducer, useRef, useState } from 'preact/hooks';
import { userCodeProblem } from '../../shop/customer.js';
import { shopOperations } from '../../shop/model.js';
import { isDemo } from '../examples.js';
import { Cluster } from './cluster.js';
import { ClusterView } from './cluster-view.js';
import { ignoreDoubleClicks } from './double-clicks.js';
import { RescueView } from './rescue-view.js';
import { ShopView } from './shop-view.js';
import { usePlace } from './use-place.js';

/** The front end's `--page-user`. */
const FIRST_USER = decodeURIComponent(document.body.dataset['user'] ?? '1');

/** The storage key of the user at the last visit. A launch for another user ignores that visit. */
const USER = `hearsay-user ${FIRST_USER}`;

/**
 * The storage key of the access token. A link can carry a token as `#token=…`, which browsers never send to a
 * server.
 */
const TOKEN = 'hearsay-token';

/** Each tab keeps its own user and token. A new tab starts with the latest that any tab has used. */
const recall = (key: string): string | null =>
  sessionStorage.getItem(key) ?? localStorage.getItem(key);

function remember(key: string, text: string): void {
  for (const storage of [sessionStorage, localStorage]) storage.setItem(key, text);
}

function firstToken(): string {
  const [, brought] = /^#token=([\w.-]+)$/.exec(location.hash) ?? [];
  if (brought === undefined) return recall(TOKEN) ?? '';
  history.replaceState(history.state, '', location.pathname);
  return brought;
}

function Page() {
  const [token, setToken] = useState(firstToken);
  const [user, setUser] = useState(() => recall(USER) ?? FIRST_USER);
  const [cluster, setCluster] = useState<Cluster | null>(null);
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const { place, go } = usePlace();
  const [lacksMajority, setLacksMajority] = useState(false);
  const [userProblem, setUserProblem] = useState<string | null>(null);
  const hasShownCluster = useRef(false);
  const showsShop = place.screen === 'shop';

  // A link that differs only in its token does not load the page again.
  useEffect(() => addEventListener('hashchange', () => setToken(firstToken())), []);

  useEffect(() => {
    remember(USER, user);
    remember(TOKEN, token);
    let frame = 0;
    const opened = new Cluster(token === '' ? { user } : { token }, () => {
      cancelAnimationFrame(frame);
      frame = requestAnimationFrame(() => redraw(null));
    });
    setCluster(opened);
    return () => {
      cancelAnimationFrame(frame);
      opened.close();
    };
  }, [user, token]);

  if (cluster === null) return null;
  const { client, problem, needsToken } = cluster;
  const status = cluster.isCurrent ? cluster.status : null;
  const isShop = client !== null && shopOperations(client.operations) !== null;
  const shownUser = token === '' ? user : (client?.user ?? '');
  const isOrdering = isShop && showsShop;
  hasShownCluster.current ||= client !== null && !isOrdering;
  /** The built-in services need a user. The author of another service may want to try it without one. */
  const chooseUser = (typed: string): void => {
    const why = isShop || isDemo(client?.service ?? '') ? userCodeProblem(typed) : null;
    setUserProblem(why && `${why} You are still user ${user}.`);
    if (why === null) setUser(typed);
  };
  const banner = problem ?? userProblem;
  return (
    <>
      <header class="top">
        <h1>
          hearsay <small>{client?.service ?? ''}</small>
        </h1>
        {isShop ? (
          <nav>
            <button
              type="button"
              class={showsShop ? 'on' : ''}
              onClick={() => go({ screen: 'shop' })}
            >
              Order food
            </button>
            <button
              type="button"
              class={showsShop ? '' : 'on'}
              onClick={() => go({ screen: 'cluster' })}
            >
              Watch the cluster
            </button>
          </nav>
        ) : null}
        <p
          class="where"
          title="The epoch counts changes of the members, and the view counts elections of a primary."
        >
          {status === null
            ? ''
            : `${epochName(status.epoch)}, ${status.view === null ? 'no primary' : `view ${status.view.n}`}`}
          {client?.frontend == null
            ? `${status === null ? '' : ', '}not connected`
            : ` · through ${client.frontend.replace(/^wss?:\/\//, '')}`}
        </p>
        <a href="playground.html" title="Step through the protocol, message by message">
          Playground
        </a>
        <label class="user">
          You are user
          <input
            // With `value`, each redraw would erase what is being typed.
            key={shownUser}
            defaultValue={shownUser}
            disabled={token !== ''}
            onChange={(event) => chooseUser(event.currentTarget.value.trim())}
            aria-invalid={userProblem !== null}
            size={8}
            aria-label="user"
          />
        </label>
        {token === '' && !needsToken ? null : (
          <label class="user">
            Token
            <input
              type="password"
              defaultValue={token}
              onChange={(event) => setToken(event.currentTarget.value.trim())}
              size={8}
              aria-label="token"
            />
          </label>
        )}
      </header>
      {banner === null ? null : (
        <p class="problem banner" role="alert">
          {banner}
        </p>
      )}
      {isShop && <RescueView client={client} onOutage={setLacksMajority} />}
      {isShop && <ShopView client={client} lacksMajority={lacksMajority} isHidden={!isOrdering} />}
      {(!isOrdering || hasShownCluster.current) && (
        <ClusterView cluster={cluster} place={place} go={go} isHidden={isOrdering} />
      )}
    </>
  );
}

const root = document.getElementById('page');
if (root !== null) {
  ignoreDoubleClicks();
  root.textContent = '';
  render(<Page />, root);
}
