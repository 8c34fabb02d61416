// Starts Chromium for a test, without the parts that cost processor time and that no page needs.
import { createRequire } from 'node:module';

const { chromium } = createRequire(new URL('../../../build/node/node_modules/any.js', import.meta.url))('playwright-core');

// Chromium reads only the last list of features, so these repeat Playwright's own.
const PLAYWRIGHT_DISABLES = ['AvoidUnnecessaryBeforeUnloadCheckSync', 'BoundaryEventDispatchTracksNodeRemoval', 'DestroyProfileOnBrowserClose',
  'DialMediaRouteProvider', 'GlobalMediaControls', 'HttpsUpgrades', 'LensOverlay', 'MediaRouter', 'PaintHolding', 'ThirdPartyStoragePartitioning',
  'Translate', 'RenderDocument', 'OptimizationHints'];
// Every window would load the popups of its address bar as web pages, which costs more than the page under test.
const UNUSED = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup', 'PreloadTopChromeWebUI', 'SpareRendererForSitePerProcess'];
const FLAGS = ['--disable-gpu', '--disable-software-rasterizer', '--disable-smooth-scrolling', '--wm-window-animations-disabled',
  '--force-prefers-reduced-motion', '--kiosk', '--in-process-gpu', '--enable-features=NetworkServiceInProcess2,CDPScreenshotNewSurface',
  `--disable-features=${[...PLAYWRIGHT_DISABLES, ...UNUSED]}`];
// The window is painted at half its size, unless somebody wants to look at the screenshots.
export const FEW_PIXELS = process.env.LOOKS ? [] : ['--force-device-scale-factor=0.5'];

export const launch = ({ args = [], ...options } = {}) => chromium.launch({ executablePath: '/usr/bin/chromium', args: [...FLAGS, ...args], ...options });
