// Sample pictures for a user who has none. They are drawn, so they show nobody, and say nothing about accuracy.
import { jpeg, reduce } from './photo.js';

const HEIGHT = 640;

/** @type {(shapes: string) => string} */
const mirrored = (shapes) => `${shapes}<g transform="scale(-1 1)">${shapes}</g>`;
const EYE = `<ellipse cx="46" cy="-6" rx="31" ry="18" fill="#a8694a" opacity=".95" filter="url(#soft)"/>
  <path d="M25 2Q44-20 68 0Q47 14 25 2" fill="#d2c0b4"/><circle cx="46" cy="-2" r="9.5" fill="#54331f"/>
  <circle cx="46" cy="-2" r="4.5"/><circle cx="48" cy="-5" r="1.8" fill="#fff"/>
  <path d="M24 3Q44-22 71 0" fill="none" stroke="#21140f" stroke-width="3.5" stroke-linecap="round"/>
  <path d="M27-8Q46-26 68-9" fill="none" stroke="#96593d" stroke-width="1.5"/>
  <path d="M19-25l1-8Q58-46 80-22Q56-34 19-25" fill="#6a452f"/>`;
const CHEEK = `<path d="M24 48Q48 66 50 96M26 14Q48 28 72 12M0 120h18M0 62h16" fill="none" stroke="#a05a3a" stroke-width="3" filter="url(#soft)"/>
  <path d="M0-20V42M45 36l22-6M0-52h30M0 134h8" fill="none" stroke="#f8d2b2" stroke-width="11" filter="url(#soft)"/>
  <path d="M15-5Q12 25 23 50" fill="none" stroke="#a8694a" stroke-width="7" opacity=".6" filter="url(#soft)"/>
  <path d="M19 42q9 12-1 16M0 62q6 0 9-4" fill="none" stroke="#a26446" stroke-width="2" stroke-linecap="round"/>
  <ellipse cx="11" cy="56" rx="5.5" ry="2.8" fill="#66382a"/>`;

const PAINTS = `<filter id="soft" filterUnits="userSpaceOnUse" x="-200" y="-200" width="400" height="500"><feGaussianBlur stdDeviation="6"/></filter>
  <radialGradient id="skin" r=".6"><stop offset=".4" stop-color="#e6b48f"/><stop offset="1" stop-color="#c4875f"/></radialGradient>
  <filter id="lens"><feGaussianBlur stdDeviation="1.3"/></filter>`;

/** @type {(shirt: string, tilt: number, smile: number, hair: string) => string} */
const mei = (shirt, tilt, smile, hair) => `<path transform="rotate(${tilt})" d="${hair}" fill="#2c1b16"/>
  <path d="M-205 280Q-200 205-58 188H58Q200 205 205 280" fill="${shirt}"/><path d="M-50 100l-5 88Q0 250 55 188L50 100" fill="#b97d57"/>
  <g transform="rotate(${tilt})">
    ${mirrored('<ellipse cx="101" cy="20" rx="13" ry="27" fill="#c4875f"/>')}
    <path d="M-101-20C-106-165 106-165 101-20C104 85 52 152 0 152S-104 85-101-20" fill="url(#skin)"/>
    <path d="M-104 5C-140-190 140-190 104 5Q92-70 35-100Q-15-62-82-55Q-97-30-104 5" fill="#2c1b16"/>
    ${mirrored(EYE + CHEEK)}
    <path d="M-38 ${92 - smile}Q-12 77 0 83Q12 77 38 ${92 - smile}Q22 108 0 108T-38 ${92 - smile}" fill="#b9574f"/>
    <path d="M-38 ${92 - smile}Q0 ${95 + smile} 38 ${92 - smile}" fill="none" stroke="#672823" stroke-width="2.5" stroke-linecap="round"/>
  </g>`;
const MEI_AT_WORK = mei('#27496d', 0, 1, 'M-108 10C-160-215 160-215 108 10M-40-140a46 42 0 1 1 80 0');
const MEI_ON_HOLIDAY = mei('#d9903d', 6, 8, 'M-125 240C-160 0-150-165 0-165S160 0 135 225');
const TOM = `<g filter="url(#lens)" transform="scale(1 .88)">
  <path d="M-230 330V280Q-220 200-70 180H70Q220 200 230 280V330" fill="#4c6248"/><path d="M-72 100v85Q0 245 72 185V100" fill="#ad7762"/>
  ${mirrored('<ellipse cx="110" cy="22" rx="15" ry="35" fill="#b9806a"/>')}
  <path d="M-108-30C-112-195 112-195 108-30C116 125 78 172 0 172S-116 125-108-30" fill="url(#skin)"/>
  ${mirrored(`<path d="M109 0Q128-90 72-132Q100-70 99-10" fill="#b8b8b4"/>
    <ellipse cx="39" cy="-6" rx="30" ry="16" fill="#7d4c3c" filter="url(#soft)"/>
    <path d="M24-2Q40-13 59 2Q41 6 24-2" fill="#c9b8b0" stroke="#4a2c24" stroke-width="2"/>
    <circle cx="40" cy="-2" r="6" fill="#4d6673"/><circle cx="40" cy="-2" r="3"/>
    <path d="M11-17l3-13Q52-36 76-10Q46-22 11-17" fill="#4d4743"/>
    <path d="M12 0Q14 35 30 60M30 56Q60 80 60 128M22 14Q44 34 70 16M0 76h20M0 134h22" fill="none" stroke="#8a5240" stroke-width="3" filter="url(#soft)"/>
    <path d="M0-10V54M56 42l22-6M0-84h36" stroke="#fadcc8" stroke-width="13" filter="url(#soft)"/>
    <path d="M25 50q13 16-4 20L0 76M0-58q34-6 60 2M0-74q30-6 54 1M28 14q18 10 34-1" fill="none" stroke="#a56e58" stroke-width="2"/>
    <ellipse cx="16" cy="69" rx="7" ry="3" fill="#55302a"/>
    <path d="M-1 101Q12 96 44 102Q24 120-1 119" fill="#b0625a"/><path d="M0 107Q24 108 44 102" fill="none" stroke="#572823" stroke-width="3"/>`)}</g>`;

/** @type {(name: string, wall: string, people: string, aspect?: number) => Entry} */
function drawing(name, wall, people, aspect = 1) {
  const path = `drawn-${name}.jpg`, size = { width: aspect * HEIGHT, height: HEIGHT };
  const svg = `<svg xmlns="http://www.w3.org/2000/svg" width="${size.width}" height="${HEIGHT}" viewBox="-260 -240 ${520 * aspect} 520">
    ${PAINTS}<rect x="-260" y="-240" width="100%" height="100%" fill="${wall}"/>${people}</svg>`;
  return {
    path,
    async open() {
      const image = Object.assign(new Image(), { src: URL.createObjectURL(new Blob([svg], { type: 'image/svg+xml' })) });
      await image.decode().finally(() => URL.revokeObjectURL(image.src));
      return new File([jpeg(reduce(image, size, size.width))], path);
    },
  };
}

export const PASSPORT = drawing('passport', '#dfe7ee', MEI_AT_WORK);
export const HOLIDAY = drawing('holiday', '#b5dbd3', MEI_ON_HOLIDAY);
export const STRANGER = drawing('stranger', '#e6dfd0', TOM);
export const COMPANY = drawing('company', '#c9d6e6', `<g transform="translate(320 34) scale(.88)">${TOM}</g>${MEI_ON_HOLIDAY}`, 1.5);
