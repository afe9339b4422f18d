// Authentication. The credential is the token that the console printed at startup or, with access control, the session key from a login.
// Each tab stores the credential itself and sends it in a header, because a cookie alone would reach every server on that host. Tabs with the
// same address share the credential, so that a link can be opened in a new tab.

import { L, h, quoted } from './components.js';

// The consoles of several clusters may be served under different paths of one host.
const KEY = 'argosy.token:' + location.pathname, TABS_MILLIS = 300;
const tabs = new BroadcastChannel(KEY);
let token = '', accepted = '', problem = null, showPage = () => {}, onShared = () => {};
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
  const query = new URLSearchParams(location.search), given = query.get('token');
  if (query.has('state')) await finishCompanyLogin(query);
  if (given) {
    history.replaceState(null, '', location.pathname + location.hash);
    storeToken(given);
  }
  if (!token && !problem) {
    tabs.postMessage('');
    await new Promise(resolve => { onShared = resolve; setTimeout(resolve, TABS_MILLIS); });
  }
  showPage = onShared = draw;
  addEventListener('hashchange', event => token && draw(event));
  if (token) draw();
  else call('overview').catch(() => token || showLogin({ wants: 'token' })); // The 401 response says which kind of credential is required.
}

const field = (label, attributes) => h('label.field', {}, h('span', {}, label), h('input', { autocomplete: 'off', required: true, ...attributes }));

const noResponse = () => L('The console server is not responding.', '控制台没有应答。');

/** Sends a request that needs no session. A failure is in the `error` of the result. */
const post = (path, body) => fetch('api/' + path, { method: 'POST', body: JSON.stringify(body), headers: { 'X-Argosy-Console': 'login' } })
  .then(response => response.json()).catch(() => ({ error: noResponse() }));

function showLoginPage(wants, ...content) {
  document.title = 'Argosy';
  document.body.replaceChildren(h('main.login', { 'data-wants': wants }, h('h1', {}, 'Argosy'), content));
}

/** Takes the body of a 401 response. `wants` is 'user' if the cluster has access control, else 'token'. */
function showLogin({ wants, cause, companyLoginAt }) {
  storeToken('');
  if (cause) problem = [L('Your session has ended: ', '会话已结束。'), quoted(cause)];
  if (document.querySelector('main.login')?.dataset.wants !== wants) { // Otherwise the user may be typing in the form.
    showLoginPage(wants, companyLoginAt && companyLogin(companyLoginAt), wants === 'user' ? loginForm() : tokenForm());
  }
  if (problem) document.querySelector('.company .refused')?.replaceChildren(...problem);
  problem = null;
}

// ---------------------------------------------------------------- company login

// The provider sends the browser back to the start page. Only the tab that started the login has the key that finishes it.
const PENDING = KEY + ':pending';
// After a logout or a rejection, the provider must ask for the account instead of reusing its own session.
const ASKS_AGAIN = KEY + ':asks-again';
const askAgain = () => { try { localStorage.setItem(ASKS_AGAIN, 'yes'); } catch { /* company login needs storage, and says so */ } };
const loginFailure = text => [L('The login failed: ', '登录失败。'), quoted(text)];

function companyLogin(publicUrl) {
  const error = h('p.refused', { role: 'alert' });
  async function start() {
    try {
      const json = await post('start-company-login', { asksAgain: !!localStorage.getItem(ASKS_AGAIN) });
      if (json.error) throw new Error(json.error);
      sessionStorage.setItem(PENDING, JSON.stringify({ pending: json.pending, page: location.hash }));
      location.assign(json.url);
    } catch (e) { error.replaceChildren(...loginFailure(e.message)); }
  }
  return h('div.company', {}, new URL(publicUrl).href === location.origin + location.pathname
    ? h('button.main', { type: 'button', onclick: start }, L('Company login', '公司账号登录'))
    : h('p', {}, L('Company login is available at ', '公司账号登录的地址是 '), h('a', { href: publicUrl + location.hash }, publicUrl)), error);
}

async function finishCompanyLogin(query) {
  const { pending, page = '' } = JSON.parse(sessionStorage.getItem(PENDING)) ?? {};
  sessionStorage.removeItem(PENDING);
  history.replaceState(null, '', location.pathname + page);
  if (token) return; // An old response, which the Back button or a link has opened.
  showLoginPage('company', h('p.sentence.faint', {}, L('Logging in …', '正在登录……')));
  const json = await post('finish-company-login', { pending, query: Object.fromEntries(query) });
  if (json.error) {
    problem = loginFailure(json.error);
    askAgain();
    return;
  }
  localStorage.removeItem(ASKS_AGAIN);
  storeToken(json.key);
  if (json.choices.length < 2) return;
  await new Promise(resolve => {
    const error = h('p.refused', { role: 'alert' }), choose = user => switchUser(user).then(failure => (failure ? error.replaceChildren(...loginFailure(failure)) : resolve()));
    showLoginPage('choice', h('p.sentence', {}, L('Choose a user.', '请选择用户。')),
      h('p.more', {}, h('bdi', {}, json.person), L(' can log in as several users, each with its own permissions.', ' 可以用多个用户的身份登录，每个用户有各自的权限。')),
      h('div.acts', {}, json.choices.map(user => h('button', { type: 'button', onclick: () => choose(user) }, user))), error);
  });
}

/** Makes a company login act as another of its users. Returns the error, if there is one. */
export const switchUser = user => call('user', { method: 'POST', body: JSON.stringify({ user }) }).then(json => json.error, noResponse);

// ---------------------------------------------------------------- secrets and the access token

function loginForm() {
  const error = h('p.refused', { role: 'alert' }), button = h('button.main', {}, L('Log in', '登录'));
  return [h('p.sentence', {}, L('Log in with a cluster user.', '请以集群用户登录。')),
    h('p.more', {}, L('Access control is enabled. Your permissions determine what you can view and change.', '集群启用了访问控制：您只能查看和修改该用户有权限的内容。')),
    error, h('form.tools', { onsubmit: async event => {
      event.preventDefault();
      error.textContent = '';
      button.disabled = true; // With two concurrent logins, the cookie and the key could come from different sessions.
      const json = await post('login', Object.fromEntries(new FormData(event.target)));
      button.disabled = false;
      if (json.wants) { showLogin(json); return; }
      if (json.error) { error.textContent = json.error; return; }
      storeToken(json.key);
      showPage();
    } }, field(L('User', '用户'), { name: 'user', autocomplete: 'username', autofocus: true }), field(L('Secret', '密钥'), { name: 'secret', type: 'password', autocomplete: 'current-password' }),
    button)];
}

export async function logOut() {
  askAgain();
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
    showLogin(json);
  } else if (sent === token && sent !== accepted) {
    accepted = sent;
    tabs.postMessage({ key: sent, isNew: true });
  }
  return token ? json : new Promise(() => {});
}
