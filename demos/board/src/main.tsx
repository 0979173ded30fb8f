import { StrictMode, type ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import '@fontsource-variable/inter/wght.css';
import './styles/page.css';
import './styles/cards.css';
import './styles/panels.css';
import './styles/sharing.css';
import { App } from './App.js';
import { Failure, Login } from './Login.js';
import { openAccount, options } from './session.js';

const root = createRoot(document.getElementById('root') ?? document.body);
const show = (page: ReactNode) => {
  root.render(<StrictMode>{page}</StrictMode>);
};

const user = options.get('user');
if (user) {
  let hasFailed = false;
  const fail = (error: unknown) => {
    hasFailed = true;
    show(<Failure error={error} />);
  };
  openAccount(user, fail).then((account) => {
    if (!hasFailed) show(<App account={account} />);
  }, fail);
} else {
  show(<Login />);
}

// Some private windows have no service workers. The page then needs a network to load.
if ('serviceWorker' in navigator) navigator.serviceWorker.register('/service-worker.js').catch(console.warn);
