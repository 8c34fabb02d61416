// The page's languages. A text is named by its English wording, and {0} and {1} stand for values.
/* oxlint-disable no-unused-vars -- officers.js uses these names */
'use strict';

// Traditional Chinese as written in Hong Kong, then simplified Chinese.
const LANGUAGES = ['zh-Hant', 'zh-Hans'];
const TEXTS = {
  Cases: ['個案', '个案'],
  Language: ['語言', '语言'],
  'Change officer': ['更換人員', '更换人员'],
  'Sign out': ['登出', '退出登录'],
  'Who decides?': ['由誰裁定？', '由谁裁定？'],
  'Your name and rank are recorded with each decision.': ['每項裁定均會記錄你的姓名及職級。', '每项裁定都会记录您的姓名和职级。'],
  'Open this page with your personal certificate or smart card.': ['請以你的個人證書或智能卡開啟本頁。', '请使用您的个人证书或智能卡打开本页。'],
  'Sign in with your office account': ['以部門帳戶登入', '使用单位账户登录'],
  'Your session has ended. Sign in again.': ['登入已失效，請重新登入。', '登录已失效，请重新登录。'],
  'You are not signed in: {0}.': ['未能登入：{0}。', '未能登录：{0}。'],
  'Name or staff number': ['姓名或職員編號', '姓名或工号'],
  Rank: ['職級', '职级'],
  'Your office\'s number for your rank: the higher, the more senior.': ['部門為你的職級所定的數字：數字越大，職級越高。', '单位为您的职级规定的数字：数字越大，职级越高。'],
  'Some cases need at least {0}.': ['部分個案要求職級至少為 {0}。', '部分个案要求职级至少为 {0}。'],
  'No case needs one here: leave 0.': ['此處的個案不限職級，請保留 0。', '此处的个案不限职级，请保留 0。'],
  ' or ': [' 或 ', ' 或 '],
  ' and ': [' 及 ', ' 和 '],
  'Show the cases': ['顯示個案', '显示个案'],
  '{0}, rank {1}': ['{0}，職級 {1}', '{0}，职级 {1}'],

  'Open cases': ['待處理個案', '待处理个案'],
  'No case waits for an officer.': ['沒有待處理的個案。', '没有待处理的个案。'],
  Person: ['當事人', '当事人'],
  'Second person': ['另一人', '另一人'],
  Where: ['地點', '地点'],
  Purpose: ['用途', '用途'],
  'Waiting for': ['已等候', '已等待'],
  'Time left': ['剩餘時間', '剩余时间'],
  expired: ['已逾期', '已逾期'],
  '{0} days': ['{0} 天', '{0} 天'],
  '{0} h': ['{0} 小時', '{0} 小时'],
  '{0} min': ['{0} 分鐘', '{0} 分钟'],
  '{0} s': ['{0} 秒', '{0} 秒'],
  'needs rank {0}': ['須達職級 {0}', '须达职级 {0}'],
  Claim: ['接辦', '接办'],
  Continue: ['繼續', '继续'],
  choose: ['選擇', '选择'],
  claim: ['接辦', '接办'],
  refresh: ['重新整理', '刷新'],
  zoom: ['縮放', '缩放'],
  move: ['移動', '移动'],
  'Applicant who is not on file': ['沒有檔案的申請人', '没有档案的申请人'],

  Referred: ['已轉交人員處理', '已转交人工处理'],
  'Enrolled under another name?': ['是否曾以其他姓名登記？', '是否曾以其他姓名登记？'],
  'No face found': ['偵測不到人臉', '未检测到人脸'],
  'Several faces': ['有多張人臉', '有多张人脸'],
  'Face too small': ['人臉太小', '人脸太小'],
  'Nothing on file to compare with': ['沒有可供比對的檔案', '没有可供比对的档案'],
  'What is on file has expired': ['檔案已過期', '档案已过期'],
  'Part of the face is missing': ['人臉不完整', '人脸不完整'],
  'Face may not be live': ['可能並非真人', '可能并非真人'],
  'Pictures of several people': ['相片屬於不同的人', '照片属于不同的人'],
  'Picture too poor': ['相片質素太差', '照片质量太差'],
  'Not a portrait': ['不符合證件相片規格', '不符合证件照规格'],
  'Similar, but not clearly the same': ['相似，但未能確定為同一人', '相似，但不能确定为同一人'],
  'Face not recognisable': ['人臉無法辨認', '人脸无法辨认'],
  'Somebody else fits better': ['與另一人更吻合', '与另一人更吻合'],
  'Not the face that is on file': ['與檔案中的人臉不符', '与档案中的人脸不符'],
  'Not a new picture from the camera': ['並非鏡頭剛拍攝的相片', '并非摄像头刚拍摄的照片'],
  'Too close to tell whether live': ['距離太近，無法判斷是否真人', '距离太近，无法判断是否真人'],
  'Photograph may be a morph of two people': ['相片可能由兩人的容貌合成', '照片可能由两人的面容合成'],

  'Whole pictures': ['完整相片', '完整照片'],
  'Back to the list': ['返回清單', '返回列表'],
  'Taken at the endpoint': ['現場拍攝', '现场拍摄'],
  'Photograph that was brought': ['申請人提交的相片', '申请人提交的照片'],
  'On file': ['檔案相片', '档案照片'],
  'On file: {0}': ['檔案相片：{0}', '档案照片：{0}'],
  'Picture on file of {0}': ['{0} 的檔案相片', '{0} 的档案照片'],
  'People whom the face may belong to': ['可能與此人臉相符的人', '可能与此人脸相符的人'],
  'Loading the picture…': ['正在載入相片…', '正在加载照片…'],
  'Nobody of this name is on file.': ['沒有此人的檔案。', '没有此人的档案。'],
  'The applicant was not found on file.': ['找不到申請人的檔案。', '未找到申请人的档案。'],
  'No picture of this person is kept.': ['沒有保存此人的相片。', '没有保存此人的照片。'],
  'This person is not on file.': ['此人沒有檔案。', '此人没有档案。'],
  'No picture of this call is kept.': ['沒有保存這次的相片。', '没有保存本次的照片。'],
  'This workplace has no right to stored pictures.': ['此工作站無權查看已保存的相片。', '此工作站无权查看已保存的照片。'],
  'The picture is shown to the officer who has the case.': ['只有接辦此個案的人員可查看相片。', '只有接办此个案的人员可以查看照片。'],
  'This browser cannot show the picture\'s format.': ['此瀏覽器無法顯示這種格式的相片。', '此浏览器无法显示这种格式的照片。'],

  'Your finding': ['你的裁定', '您的裁定'],
  'Same person': ['同一人', '同一人'],
  'Different people': ['並非同一人', '并非同一人'],
  Undecided: ['未能判斷', '无法判断'],
  'Enrol at the counter': ['到櫃位登記', '到柜台登记'],
  'Turned away': ['不予通過', '不予通过'],
  'Shows the applicant alone': ['只有申請人的容貌', '只有申请人的面容'],
  'Shows somebody else': ['有他人的容貌', '有他人的面容'],
  '{0}?': ['{0}？', '{0}？'],
  Note: ['備註', '备注'],
  optional: ['選填', '选填'],
  Decide: ['確認裁定', '确认裁定'],
  'Choose again': ['重新選擇', '重新选择'],
  'Recorded: {0}.': ['已記錄：{0}。', '已记录：{0}。'],
  'The note is too long.': ['備註太長。', '备注太长。'],
  'Your decision was not stored.': ['你的裁定未有儲存。', '您的裁定未保存。'],
  'Your decision is still here: press Enter to send it again. It counts once.':
    ['你的裁定仍然保留：按 Enter 再次傳送，只會計算一次。', '您的裁定仍然保留：按 Enter 重新发送，只会记录一次。'],
  'Your time with this case was over. It is yours again: confirm once more.':
    ['你處理此個案的時限已過，現已重新接辦：請再確認一次。', '您处理此个案的时限已过，现已重新接办：请再确认一次。'],
  'Your time with this case is over, and others can claim it.': ['你處理此個案的時限已過，其他人員可以接辦。', '您处理此个案的时限已过，其他人员可以接办。'],

  'Another officer has this case.': ['另一名人員已接辦此個案。', '另一名人员已接办此个案。'],
  'This case is closed: it has been decided, or the person has passed since.':
    ['此個案已結束：已有裁定，或當事人其後已通過核實。', '此个案已结束：已有裁定，或当事人此后已通过核验。'],
  'The time to decide this case is over.': ['此個案的裁定時限已過。', '此个案的裁定时限已过。'],
  'This case has been erased.': ['此個案已被刪除。', '此个案已被删除。'],
  'This case needs an officer of a higher rank.': ['此個案須由較高職級的人員處理。', '此个案须由更高职级的人员处理。'],
  'This workplace has no right to work on cases. Ask your administrator.': ['此工作站無權處理個案，請聯絡管理員。', '此工作站无权处理个案，请联系管理员。'],
  'The service refused: {0}.': ['系統拒絕了請求：{0}。', '系统拒绝了请求：{0}。'],
  'The service does not answer.': ['系統沒有回應。', '系统没有响应。'],
  'The list may be old; the page keeps trying.': ['清單可能已過時，本頁會繼續嘗試。', '列表可能已过时，本页会继续尝试。'],
};

// The officer's choice, or else the first of the browser's languages that the page speaks.
function chooseLanguage() {
  const tag = [localStorage.getItem('language'), ...navigator.languages].find((one) => /^(en|zh|yue)\b/.test(one)) ?? 'en';
  return tag.startsWith('en') ? 'en' : `zh-${new Intl.Locale(tag).maximize().script}`;
}
const language = chooseLanguage();

function t(english, ...values) {
  return (TEXTS[english]?.[LANGUAGES.indexOf(language)] ?? english).replace(/\{(\d)\}/g, (_, i) => values[i]);
}

// Translates the texts of the HTML file. Another choice loads the page again.
function translatePage() {
  const nodes = document.createTreeWalker(document.documentElement, NodeFilter.SHOW_TEXT), choice = document.getElementById('language');
  while (nodes.nextNode())
    nodes.currentNode.data = nodes.currentNode.data.replace(/\S(.*\S)?/, (english) => t(english));
  for (const name of ['aria-label', 'placeholder'])
    document.querySelectorAll(`[${name}]`).forEach((one) => one.setAttribute(name, t(one.getAttribute(name))));
  document.documentElement.lang = choice.value = language;
  choice.addEventListener('change', () => {
    localStorage.setItem('language', choice.value);
    location.reload();
  });
}
