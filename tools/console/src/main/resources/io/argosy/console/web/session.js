// Authentication. The credential is the token that the console printed at startup or, with access control, the session key from a login.
// Each tab stores the credential itself and sends it in a header, because a cookie alone would reach every server on that host. Tabs with the
// same address share the credential, so that a link can be opened in a new tab.

import { L, h } from './components.js';

// The consoles of several clusters may be served under different paths of one host.
const KEY = 'argosy.token:' + location.pathname, TABS_MILLIS = 300;
const tabs = new BroadcastChannel(KEY);
let token = '', accepted = '', showPage = () => {}, onShared = () => {};
try { token = sessionStorage.getItem(KEY) || ''; } catch { /* without storage, a reload loses the credential */ }

function storeToken(text) {
  token = text;
  try { sessionStorage.setItem(KEY, text); } catch { /* as above */ }
}

/** An empty message requests the credential. A credential that the server has just accepted (`isNew`) replaces that of other tabs. */
tabs.onmessage = ({ data }) => {
  if (!data && token) tabs.postMessage({ key: token });
  if (!data?.key || (token && !data.isNew)) return;
  const wasWaiting = !token;
  storeToken(data.key);
  if (wasWaiting) onShared();
};

/** @param draw renders the current page; called when the credential is known and whenever the URL fragment changes */
export async function startSession(draw) {
  const given = new URLSearchParams(location.search).get('token');
  if (given) {
    history.replaceState(null, '', location.pathname + location.hash);
    storeToken(given);
  }
  if (!token) {
    tabs.postMessage('');
    await new Promise(resolve => { onShared = resolve; setTimeout(resolve, TABS_MILLIS); });
  }
  showPage = onShared = draw;
  addEventListener('hashchange', event => token && draw(event));
  if (token) draw();
  else call('overview').catch(() => token || showLogin('token')); // The 401 response says which kind of credential is required.
}

const field = (label, attributes) => h('label.field', {}, h('span', {}, label), h('input', { autocomplete: 'off', required: true, ...attributes }));

/** @param wants 'user' if the cluster has access control, else 'token' */
function showLogin(wants) {
  storeToken('');
  if (document.querySelector('main.login')?.dataset.wants === wants) return; // The user may be typing in the form.
  document.title = 'Argosy';
  document.body.replaceChildren(h('main.login', { 'data-wants': wants }, h('h1', {}, 'Argosy'), ...(wants === 'user' ? loginForm() : tokenForm())));
}

function loginForm() {
  const error = h('p.refused', { role: 'alert' }), button = h('button.main', {}, L('Log in', '登录'));
  return [h('p.sentence', {}, L('Log in with a cluster user.', '请以集群用户登录。')),
    h('p.more', {}, L('Access control is enabled. Your permissions determine what you can view and change.', '集群启用了访问控制：您只能查看和修改该用户有权限的内容。')),
    error, h('form.tools', { onsubmit: async event => {
      event.preventDefault();
      error.textContent = '';
      button.disabled = true; // With two concurrent logins, the cookie and the key could come from different sessions.
      const body = JSON.stringify(Object.fromEntries(new FormData(event.target)));
      try {
        const response = await fetch('api/login', { method: 'POST', body, headers: { 'X-Argosy-Console': 'login' } }), json = await response.json();
        if (json.wants) { showLogin(json.wants); return; }
        if (!response.ok) { error.textContent = json.error; return; }
        storeToken(json.key);
        showPage();
      } catch { error.textContent = L('The console server is not responding.', '控制台没有应答。'); }
      finally { button.disabled = false; }
    } }, field(L('User', '用户'), { name: 'user', autocomplete: 'username', autofocus: true }), field(L('Secret', '密钥'), { name: 'secret', type: 'password', autocomplete: 'current-password' }),
    button)];
}

export async function logOut() {
  await call('logout', { method: 'POST', body: '{}' });
  await call('overview');
}

function tokenForm() {
  return [h('p.sentence', {}, L('An access token is required.', '需要控制台的令牌。')),
    h('p.more', {}, L('The console printed a URL with the token at startup. Open that URL, or enter the token here.', '控制台启动时打印了带令牌的地址。请打开该地址，或在此输入令牌。')),
    h('form.tools', { onsubmit: event => {
      event.preventDefault();
      storeToken(new FormData(event.target).get('token').trim().replace(/^.*token=/, ''));
      showPage();
    } }, field(L('Token', '令牌'), { name: 'token', autofocus: true }), h('button.main', {}, L('Open', '打开')))];
}

/** Returns the API response. If the server requires another credential, shows the login form and never resolves. */
export async function call(path, request) {
  const sent = token;
  const response = await fetch('api/' + path, { ...request, headers: { 'X-Argosy-Console': encodeURIComponent(sent) } }), json = await response.json();
  // The user may have logged in or out meanwhile, in any tab. Do not await between reading the token and acting on it.
  if (response.status === 401) {
    if (token && token !== sent) return call(path, request);
    showLogin(json.wants);
  } else if (sent === token && sent !== accepted) {
    accepted = sent;
    tabs.postMessage({ key: sent, isNew: true });
  }
  return token ? json : new Promise(() => {});
}
