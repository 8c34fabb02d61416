# What an officer is asked in a case. `make generated` writes reasons.gen.c and the page's reasons.gen.js from this file.
# A text is [English, traditional Chinese as written in Hong Kong, simplified Chinese].

# A row for each CaseQuestion. pictures are values of CasePicture. findings are values of CaseFinding, each with its key
# on the page and its text. A case offers NEW_DOCUMENT and FILE_WRONG only if its gallery allows them.
# The question is about the first two pictures. Officers press S by habit, so it is never the key of an adverse finding.
questions:
  SAME_PERSON:
    text: ["Is this the person on file?", 此人是否檔案中的人？, 此人是否为档案中的人？]
    pictures: [CAPTURE, ON_FILE]
    findings:
      SAME: {key: s, text: [Same person, 同一人, 同一人]}
      DIFFERENT: &different {key: d, text: [Different people, 並非同一人, 并非同一人]}
      ATTACK: &attack {key: a, text: ["Print, screen or mask", 相片、屏幕或面具, 照片、屏幕或面具]}
      UNDECIDED: &undecided {key: u, text: [Undecided, 未能判斷, 无法判断]}
  LIVE:
    text: ["Is this a live person, and the one on file?", 是否真人，而且是檔案中的人？, 是否为真人，并且是档案中的人？]
    pictures: [CAPTURE, ON_FILE]
    findings:
      SAME: {key: s, text: ["Live, and the same person", 真人，且為同一人, 真人，且为同一人]}
      DIFFERENT: {key: d, text: ["Live, but somebody else", 真人，但並非同一人, 真人，但并非同一人]}
      ATTACK: *attack
      UNDECIDED: *undecided
  NOBODY_ON_FILE:
    text: ["Nobody is on file. What happens to this person?", 沒有檔案，應如何處理此人？, 没有档案，应如何处理此人？]
    pictures: [CAPTURE]
    findings:
      ENROL: {key: e, text: [Enrol at the counter, 到櫃位登記, 到柜台登记]}
      TURNED_AWAY: {key: t, text: [Turned away, 不予通過, 不予通过]}
      ATTACK: *attack
      UNDECIDED: *undecided
  DUPLICATE:
    text: ["Is the applicant this person on file?", 申請人是否這份檔案中的人？, 申请人是否为这份档案中的人？]
    pictures: [CAPTURE, ON_FILE]
    findings:
      SAME: {key: i, text: ["Same person, second identity", 同一人，另有身分, 同一人，另有身份]}
      NEW_DOCUMENT: &new_document {key: r, text: ["Same person, new document", 同一人，持新證件, 同一人，持新证件]}
      DIFFERENT: *different
      UNDECIDED: *undecided
  PAIR:
    text: ["Do these two ids belong to one person?", 這兩個編號是否屬於同一人？, 这两个编号是否属于同一人？]
    pictures: [CAPTURE, ON_FILE]
    findings:
      SAME: {key: i, text: ["One person, two ids", 同一人，有兩個編號, 同一人，有两个编号]}
      NEW_DOCUMENT: *new_document
      DIFFERENT: *different
      UNDECIDED: *undecided
  FURTHER_FACE:
    text: ["Does the new face belong to the person on file?", 新的人臉是否屬於檔案中的人？, 新的人脸是否属于档案中的人？]
    pictures: [CAPTURE, ON_FILE]
    findings:
      SAME: {key: s, text: [Same as on file, 與檔案為同一人, 与档案为同一人]}
      DIFFERENT: *different
      FILE_WRONG: {key: w, text: [The picture on file is wrong, 檔案相片有誤, 档案照片有误]}
      UNDECIDED: *undecided
  APPLICATION:
    text: ["Does the photograph show the applicant and nobody else?", 相片是否只有申請人的容貌？, 照片是否只有申请人的面容？]
    pictures: [CAPTURE, PHOTOGRAPH, ON_FILE]
    findings:
      SAME: {key: s, text: [Shows the applicant alone, 只有申請人的容貌, 只有申请人的面容]}
      DIFFERENT: {key: d, text: [Shows somebody else, 有他人的容貌, 有他人的面容]}
      UNDECIDED: *undecided

# A row for each Reason; a duplicate has UNSPECIFIED. Whatever the row says, an application has the question APPLICATION,
# a pair has PAIR, and a case without anybody on file has NOBODY_ON_FILE.
#
# A case has the reason of its gravest capture. In rising order, gravity is: empty, poor and missed (the traveller tries
# again first), unseen (nothing was compared), doubt, attack (the case stays when its subject passes).
#
# retake says whether the next step may be another capture (src/policy/step). The hint SEE_OFFICER still rules that out.
reasons:
  UNSPECIFIED:
    text: ["Enrolled under another name?", 是否曾以其他姓名登記？, 是否曾以其他姓名登记？]
    question: DUPLICATE
    gravity: doubt
    retake: false
  NO_FACE:
    text: [No face found, 偵測不到人臉, 未检测到人脸]
    question: SAME_PERSON
    gravity: empty
    retake: true
  SEVERAL_FACES:
    text: [Several faces, 有多張人臉, 有多张人脸]
    question: SAME_PERSON
    gravity: poor
    retake: true
  FACE_TOO_SMALL:
    text: [Face too small, 人臉太小, 人脸太小]
    question: SAME_PERSON
    gravity: poor
    retake: true
  NO_REFERENCE:
    text: [Nothing on file to compare with, 沒有可供比對的檔案, 没有可供比对的档案]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  REFERENCE_EXPIRED:
    text: [What is on file has expired, 檔案已過期, 档案已过期]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  FACE_INCOMPLETE:
    text: [Part of the face is missing, 人臉不完整, 人脸不完整]
    question: SAME_PERSON
    gravity: poor
    retake: true
  PRESENTATION_ATTACK:
    text: [Face may not be live, 可能並非真人, 可能并非真人]
    question: LIVE
    gravity: attack
    retake: true  # after a narrow miss
  FRAMES_DIFFER:
    text: [Pictures of several people, 相片屬於不同的人, 照片属于不同的人]
    question: SAME_PERSON
    gravity: doubt
    retake: true
  ATTEMPTS_EXCEEDED:
    text: [Too many failed attempts, 嘗試失敗次數過多, 尝试失败次数过多]
    question: SAME_PERSON
    gravity: unseen
    retake: false
  LOW_QUALITY:
    text: [Picture too poor, 相片質素太差, 照片质量太差]
    question: SAME_PERSON
    gravity: poor
    retake: true
  NOT_A_PORTRAIT:
    text: [Not a portrait, 不符合證件相片規格, 不符合证件照规格]
    question: SAME_PERSON
    gravity: poor
    retake: true
  UNCERTAIN:
    text: ["Similar, but not clearly the same", 相似，但未能確定為同一人, 相似，但不能确定为同一人]
    question: SAME_PERSON
    gravity: doubt
    retake: true  # if the picture is poor
  FACE_NOT_RECOGNISABLE:
    text: [Face not recognisable, 人臉無法辨認, 人脸无法辨认]
    question: SAME_PERSON
    gravity: poor
    retake: true
  OTHER_FITS_BETTER:
    text: [Somebody else fits better, 與另一人更吻合, 与另一人更吻合]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  UNDER_AGE:
    text: [Too young for an automatic decision, 年齡太小，不能自動核實, 年龄太小，不能自动核验]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  REFERENCE_TOO_OLD:
    text: [The picture to compare with is too old, 用作比對的相片太舊, 用于比对的照片太旧]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  FACES_DIFFER:
    text: [Not the face that is on file, 與檔案中的人臉不符, 与档案中的人脸不符]
    question: FURTHER_FACE
    gravity: doubt
    retake: false
  NEWER_CAPTURE:
    text: [A newer picture is on file, 檔案中已有較新的相片, 档案中已有较新的照片]
    question: FURTHER_FACE
    gravity: doubt
    retake: false
  CAPTURE_NOT_FRESH:
    text: [Not a new picture from the camera, 並非鏡頭剛拍攝的相片, 并非摄像头刚拍摄的照片]
    question: LIVE
    gravity: attack
    retake: false
  LIVENESS_NOT_JUDGED:
    text: [Cannot tell whether live, 無法判斷是否真人, 无法判断是否真人]
    question: LIVE
    gravity: doubt  # a print without colour gets this reason
    retake: true  # if the face is too close, or the camera doubts it
  MORPH_SUSPECTED:
    text: [Photograph may be a morph of two people, 相片可能由兩人的容貌合成, 照片可能由两人的面容合成]
    question: APPLICATION
    gravity: attack
    retake: false
  PHOTOGRAPH_DIFFERS:
    text: [Photograph shows another person, 相片並非申請人, 照片并非申请人]
    question: APPLICATION
    gravity: doubt
    retake: true
  EARLIER_FINDING:
    text: [Referred because of an earlier finding, 因先前的裁定而轉交人員處理, 因此前的裁定而转交人工处理]
    question: SAME_PERSON
    gravity: doubt
    retake: false
  DUPLICATE:
    text: [Enrolled under another name, 已以其他姓名登記, 已以其他姓名登记]
    question: DUPLICATE
    gravity: doubt
    retake: false
  DOCUMENT_NEEDED:
    text: [Not compared with a document, 未與證件比對, 未与证件比对]
    question: APPLICATION
    gravity: unseen
    retake: false
  DOCUMENT_UNTRUSTED:
    text: [Document not found authentic, 未能證實證件真確, 未能证实证件真实]
    question: APPLICATION
    gravity: doubt
    retake: false
  NOT_MATCHED:
    text: [Did not match the face on file, 與檔案中的人臉比對不符, 与档案中的人脸比对不符]
    question: SAME_PERSON
    gravity: missed
    retake: true
