import theme from 'vitepress/theme-without-fonts';
// oxlint-disable-next-line import/no-unassigned-import -- Vite bundles the style sheet
import './colours.css';

export default theme;
