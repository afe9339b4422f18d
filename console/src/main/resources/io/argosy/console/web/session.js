// What opens the console: the token that it printed at its start, or, once the cluster has access control, the key that a user got by logging in.
// Each tab keeps it for itself and sends it in a header: a cookie alone would go to every program on that host. Tabs of the same address tell it
// each other, so that a link can be opened in a new one.

import { L, h } from './components.js';

// Consoles of several clusters may be below paths of one host.
const KEY = 'argosy.token:' + location.pathname, TABS_MILLIS = 300;
const tabs = new BroadcastChannel(KEY);
let token = '', accepted = '', showPage = () => {}, onShared = () => {};
try { token = sessionStorage.getItem(KEY) || ''; } catch { /* no storage: it is gone after a reload */ }

function storeToken(text) {
  token = text;
  try { sessionStorage.setItem(KEY, text); } catch { /* as above */ }
}

/** An empty message asks for the key. One that the console has just accepted is new: what other tabs have is over. */
tabs.onmessage = ({ data }) => {
  if (!data && token) tabs.postMessage({ key: token });
  if (!data?.key || (token && !data.isNew)) return;
  const wasWaiting = !token;
  storeToken(data.key);
  if (wasWaiting) onShared();
};

/** @param draw shows the page of the address: as soon as the token is known, and whenever the address changes */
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
  else call('overview').catch(() => token || showLogin('token')); // It says what it wants.
}

const field = (label, attributes) => h('label.field', {}, h('span', {}, label), h('input', { autocomplete: 'off', required: true, ...attributes }));

/** @param wants 'user' if the cluster has access control, else 'token' */
function showLogin(wants) {
  storeToken('');
  if (document.querySelector('main.login')?.dataset.wants === wants) return; // Somebody may be typing there.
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
      button.disabled = true; // Of two logins at once, one may bring the cookie and the other the key.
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

/** The answer of the console; none if it wants another token or user: then its page is gone. */
export async function call(path, request) {
  const sent = token;
  const response = await fetch('api/' + path, { ...request, headers: { 'X-Argosy-Console': encodeURIComponent(sent) } }), json = await response.json();
  // Somebody may have logged in or out meanwhile, here or in another tab. So nothing is waited for between a look at the token and what follows from it.
  if (response.status === 401) {
    if (token && token !== sent) return call(path, request);
    showLogin(json.wants);
  } else if (sent === token && sent !== accepted) {
    accepted = sent;
    tabs.postMessage({ key: sent, isNew: true });
  }
  return token ? json : new Promise(() => {});
}
