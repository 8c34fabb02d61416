// Generated from src/service/cases/reasons.yaml by `make generated`. Do not edit.
/* oxlint-disable no-unused-vars -- the page's other scripts use these names */
'use strict';

const REASONS = {
  REASON_UNSPECIFIED: {"text": ["Enrolled under another name?", "是否曾以其他姓名登記？", "是否曾以其他姓名登记？"]},
  REASON_NO_FACE: {"text": ["No face found", "偵測不到人臉", "未检测到人脸"]},
  REASON_SEVERAL_FACES: {"text": ["Several faces", "有多張人臉", "有多张人脸"]},
  REASON_FACE_TOO_SMALL: {"text": ["Face too small", "人臉太小", "人脸太小"]},
  REASON_NO_REFERENCE: {"text": ["Nothing on file to compare with", "沒有可供比對的檔案", "没有可供比对的档案"]},
  REASON_REFERENCE_EXPIRED: {"text": ["What is on file has expired", "檔案已過期", "档案已过期"]},
  REASON_FACE_INCOMPLETE: {"text": ["Part of the face is missing", "人臉不完整", "人脸不完整"]},
  REASON_PRESENTATION_ATTACK: {"text": ["Face may not be live", "可能並非真人", "可能并非真人"]},
  REASON_FRAMES_DIFFER: {"text": ["Pictures of several people", "相片屬於不同的人", "照片属于不同的人"]},
  REASON_ATTEMPTS_EXCEEDED: {"text": ["Too many failed attempts", "嘗試失敗次數過多", "尝试失败次数过多"]},
  REASON_LOW_QUALITY: {"text": ["Picture too poor", "相片質素太差", "照片质量太差"]},
  REASON_NOT_A_PORTRAIT: {"text": ["Not a portrait", "不符合證件相片規格", "不符合证件照规格"]},
  REASON_UNCERTAIN: {"text": ["Similar, but not clearly the same", "相似，但未能確定為同一人", "相似，但不能确定为同一人"]},
  REASON_FACE_NOT_RECOGNISABLE: {"text": ["Face not recognisable", "人臉無法辨認", "人脸无法辨认"]},
  REASON_OTHER_FITS_BETTER: {"text": ["Somebody else fits better", "與另一人更吻合", "与另一人更吻合"]},
  REASON_UNDER_AGE: {"text": ["Too young for an automatic decision", "年齡太小，不能自動核實", "年龄太小，不能自动核验"]},
  REASON_REFERENCE_TOO_OLD: {"text": ["The picture to compare with is too old", "用作比對的相片太舊", "用于比对的照片太旧"]},
  REASON_FACES_DIFFER: {"text": ["Not the face that is on file", "與檔案中的人臉不符", "与档案中的人脸不符"]},
  REASON_NEWER_CAPTURE: {"text": ["A newer picture is on file", "檔案中已有較新的相片", "档案中已有较新的照片"]},
  REASON_CAPTURE_NOT_FRESH: {"text": ["Not a new picture from the camera", "並非鏡頭剛拍攝的相片", "并非摄像头刚拍摄的照片"]},
  REASON_LIVENESS_NOT_JUDGED: {"text": ["Cannot tell whether live", "無法判斷是否真人", "无法判断是否真人"]},
  REASON_MORPH_SUSPECTED: {"text": ["Photograph may be a morph of two people", "相片可能由兩人的容貌合成", "照片可能由两人的面容合成"]},
  REASON_PHOTOGRAPH_DIFFERS: {"text": ["Photograph shows another person", "相片並非申請人", "照片并非申请人"]},
  REASON_EARLIER_FINDING: {"text": ["Referred because of an earlier finding", "因先前的裁定而轉交人員處理", "因此前的裁定而转交人工处理"]},
  REASON_DUPLICATE: {"text": ["Enrolled under another name", "已以其他姓名登記", "已以其他姓名登记"]},
  REASON_DOCUMENT_NEEDED: {"text": ["Not compared with a document", "未與證件比對", "未与证件比对"]},
  REASON_DOCUMENT_UNTRUSTED: {"text": ["Document not found authentic", "未能證實證件真確", "未能证实证件真实"]},
  REASON_NOT_MATCHED: {"text": ["Did not match the face on file", "與檔案中的人臉比對不符", "与档案中的人脸比对不符"]},
};

const QUESTIONS = {
  CASE_QUESTION_SAME_PERSON: {"text": ["Is this the person on file?", "此人是否檔案中的人？", "此人是否为档案中的人？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "s", "text": ["Same person", "同一人", "同一人"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Different people", "並非同一人", "并非同一人"]}, {"finding": "CASE_FINDING_ATTACK", "key": "a", "text": ["Print, screen or mask", "相片、屏幕或面具", "照片、屏幕或面具"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_LIVE: {"text": ["Is this a live person, and the one on file?", "是否真人，而且是檔案中的人？", "是否为真人，并且是档案中的人？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "s", "text": ["Live, and the same person", "真人，且為同一人", "真人，且为同一人"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Live, but somebody else", "真人，但並非同一人", "真人，但并非同一人"]}, {"finding": "CASE_FINDING_ATTACK", "key": "a", "text": ["Print, screen or mask", "相片、屏幕或面具", "照片、屏幕或面具"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_NOBODY_ON_FILE: {"text": ["Nobody is on file. What happens to this person?", "沒有檔案，應如何處理此人？", "没有档案，应如何处理此人？"], "pictures": ["CASE_PICTURE_CAPTURE"], "findings": [{"finding": "CASE_FINDING_ENROL", "key": "e", "text": ["Enrol at the counter", "到櫃位登記", "到柜台登记"]}, {"finding": "CASE_FINDING_TURNED_AWAY", "key": "t", "text": ["Turned away", "不予通過", "不予通过"]}, {"finding": "CASE_FINDING_ATTACK", "key": "a", "text": ["Print, screen or mask", "相片、屏幕或面具", "照片、屏幕或面具"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_DUPLICATE: {"text": ["Is the applicant this person on file?", "申請人是否這份檔案中的人？", "申请人是否为这份档案中的人？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "i", "text": ["Same person, second identity", "同一人，另有身分", "同一人，另有身份"]}, {"finding": "CASE_FINDING_NEW_DOCUMENT", "key": "r", "text": ["Same person, new document", "同一人，持新證件", "同一人，持新证件"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Different people", "並非同一人", "并非同一人"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_PAIR: {"text": ["Do these two ids belong to one person?", "這兩個編號是否屬於同一人？", "这两个编号是否属于同一人？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "i", "text": ["One person, two ids", "同一人，有兩個編號", "同一人，有两个编号"]}, {"finding": "CASE_FINDING_NEW_DOCUMENT", "key": "r", "text": ["Same person, new document", "同一人，持新證件", "同一人，持新证件"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Different people", "並非同一人", "并非同一人"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_FURTHER_FACE: {"text": ["Does the new face belong to the person on file?", "新的人臉是否屬於檔案中的人？", "新的人脸是否属于档案中的人？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "s", "text": ["Same as on file", "與檔案為同一人", "与档案为同一人"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Different people", "並非同一人", "并非同一人"]}, {"finding": "CASE_FINDING_FILE_WRONG", "key": "w", "text": ["The picture on file is wrong", "檔案相片有誤", "档案照片有误"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
  CASE_QUESTION_APPLICATION: {"text": ["Does the photograph show the applicant and nobody else?", "相片是否只有申請人的容貌？", "照片是否只有申请人的面容？"], "pictures": ["CASE_PICTURE_CAPTURE", "CASE_PICTURE_PHOTOGRAPH", "CASE_PICTURE_ON_FILE"], "findings": [{"finding": "CASE_FINDING_SAME", "key": "s", "text": ["Shows the applicant alone", "只有申請人的容貌", "只有申请人的面容"]}, {"finding": "CASE_FINDING_DIFFERENT", "key": "d", "text": ["Shows somebody else", "有他人的容貌", "有他人的面容"]}, {"finding": "CASE_FINDING_UNDECIDED", "key": "u", "text": ["Undecided", "未能判斷", "无法判断"]}]},
};
