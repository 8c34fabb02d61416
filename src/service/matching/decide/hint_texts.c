/* The sentences of hints. A language model wrote them; docs/decisions.md#hints says so. */
#include "hint.h"

/* In the order of policy_languages. */
/* clang-format off */
static const char *const hint_texts[HINT_KINDS][POLICY_LANGUAGES] = {
	[HINT(READY)] = {
		"The picture is good.", "照片合格。", "照片合格。",
		"撮影できました。", "사진이 잘 찍혔습니다.",
		"A fotografia está boa.", "La foto es correcta.",
		"La photo est bonne.", "Das Bild ist gut."},
	[HINT(LOOK_AT_CAMERA)] = {
		"Please look at the camera.", "請望向鏡頭。", "请看向摄像头。",
		"カメラを見てください。", "카메라를 바라봐 주세요.",
		"Olhe para a câmara.", "Mire a la cámara.",
		"Regardez la caméra.", "Bitte in die Kamera sehen."},
	[HINT(COME_CLOSER)] = {
		"Please come closer.", "請靠近一點。", "请靠近一点。",
		"もう少し近づいてください。", "조금 더 가까이 와 주세요.",
		"Aproxime-se.", "Acérquese.",
		"Approchez-vous.", "Bitte näher kommen."},
	[HINT(STEP_BACK)] = {
		"Please step back.", "請後退一點。", "请后退一点。",
		"少し下がってください。", "조금 뒤로 물러나 주세요.",
		"Afaste-se um pouco.", "Aléjese un poco.",
		"Reculez un peu.", "Bitte etwas zurücktreten."},
	[HINT(MOVE_LEFT)] = {
		"Please move to your left.", "請向左移動。", "请向左移动。",
		"左に移動してください。", "왼쪽으로 이동해 주세요.",
		"Desloque-se para a sua esquerda.", "Muévase a su izquierda.",
		"Décalez-vous vers votre gauche.", "Bitte nach links treten."},
	[HINT(MOVE_RIGHT)] = {
		"Please move to your right.", "請向右移動。", "请向右移动。",
		"右に移動してください。", "오른쪽으로 이동해 주세요.",
		"Desloque-se para a sua direita.", "Muévase a su derecha.",
		"Décalez-vous vers votre droite.", "Bitte nach rechts treten."},
	[HINT(MOVE_UP)] = {
		"Please bring your face higher.", "請將面部移高一點。", "请将面部移高一点。",
		"顔の位置を上げてください。", "얼굴 위치를 조금 높여 주세요.",
		"Coloque o rosto mais acima.", "Coloque la cara más arriba.",
		"Placez votre visage plus haut.", "Bitte das Gesicht höher halten."},
	[HINT(MOVE_DOWN)] = {
		"Please bring your face lower.", "請將面部移低一點。", "请将面部移低一点。",
		"顔の位置を下げてください。", "얼굴 위치를 조금 낮춰 주세요.",
		"Coloque o rosto mais abaixo.", "Coloque la cara más abajo.",
		"Placez votre visage plus bas.", "Bitte das Gesicht tiefer halten."},
	[HINT(TURN_LEFT)] = {
		"Please turn your head to your left.", "請將頭轉向左邊。", "请将头转向左边。",
		"顔を左に向けてください。", "고개를 왼쪽으로 돌려 주세요.",
		"Vire a cabeça para a sua esquerda.", "Gire la cabeza a su izquierda.",
		"Tournez la tête vers votre gauche.", "Bitte den Kopf nach links drehen."},
	[HINT(TURN_RIGHT)] = {
		"Please turn your head to your right.", "請將頭轉向右邊。", "请将头转向右边。",
		"顔を右に向けてください。", "고개를 오른쪽으로 돌려 주세요.",
		"Vire a cabeça para a sua direita.", "Gire la cabeza a su derecha.",
		"Tournez la tête vers votre droite.", "Bitte den Kopf nach rechts drehen."},
	[HINT(LOOK_UP)] = {
		"Please look up.", "請抬起頭。", "请抬起头。",
		"顔を上げてください。", "고개를 들어 주세요.",
		"Levante a cabeça.", "Levante la cabeza.",
		"Relevez la tête.", "Bitte den Kopf heben."},
	[HINT(LOOK_DOWN)] = {
		"Please lower your chin.", "請稍微低頭。", "请稍微低头。",
		"あごを引いてください。", "턱을 조금 내려 주세요.",
		"Baixe o queixo.", "Baje la barbilla.",
		"Baissez le menton.", "Bitte das Kinn senken."},
	[HINT(HEAD_STRAIGHT)] = {
		"Please hold your head straight.", "請將頭擺正。", "请将头摆正。",
		"頭をまっすぐにしてください。", "고개를 바르게 해 주세요.",
		"Mantenha a cabeça direita.", "Mantenga la cabeza recta.",
		"Tenez la tête droite.", "Bitte den Kopf gerade halten."},
	[HINT(HOLD_STILL)] = {
		"Please hold still.", "請保持不動。", "请保持不动。",
		"動かないでください。", "움직이지 마세요.",
		"Não se mexa.", "No se mueva.",
		"Ne bougez pas.", "Bitte stillhalten."},
	[HINT(MORE_LIGHT)] = {
		"Please step into the light.", "請移到較光亮的位置。", "请移到较明亮的位置。",
		"明るい場所に移動してください。", "밝은 곳으로 이동해 주세요.",
		"Coloque-se onde há mais luz.", "Colóquese donde haya más luz.",
		"Placez-vous dans la lumière.", "Bitte ins Licht treten."},
	[HINT(LESS_LIGHT)] = {
		"Please step out of the bright light.", "請避開強光。", "请避开强光。",
		"強い光を避けてください。", "강한 빛을 피해 주세요.",
		"Afaste-se da luz forte.", "Apártese de la luz intensa.",
		"Écartez-vous de la lumière vive.", "Bitte aus dem grellen Licht treten."},
	[HINT(UNCOVER_EYES)] = {
		"Please take off sunglasses and hat.", "請除下太陽眼鏡及帽子。", "请摘下墨镜和帽子。",
		"サングラスと帽子を外してください。", "선글라스와 모자를 벗어 주세요.",
		"Tire os óculos de sol e o chapéu.", "Quítese las gafas de sol y el sombrero.",
		"Retirez lunettes de soleil et chapeau.", "Bitte Sonnenbrille und Hut abnehmen."},
	[HINT(UNCOVER_FACE)] = {
		"Please uncover your mouth and nose.", "請除下口罩，露出口鼻。", "请摘下口罩，露出口鼻。",
		"マスクを外し、口と鼻を見せてください。", "마스크를 벗고 입과 코를 보여 주세요.",
		"Destape a boca e o nariz.", "Descúbrase la boca y la nariz.",
		"Découvrez votre bouche et votre nez.", "Bitte Mund und Nase freimachen."},
	[HINT(CLOSE_MOUTH)] = {
		"Please close your mouth.", "請合上嘴巴。", "请闭上嘴巴。",
		"口を閉じてください。", "입을 다물어 주세요.",
		"Feche a boca.", "Cierre la boca.",
		"Fermez la bouche.", "Bitte den Mund schließen."},
	[HINT(ONE_PERSON)] = {
		"One person at a time, please.", "每次只限一人。", "每次仅限一人。",
		"お一人ずつお願いします。", "한 분씩 이용해 주세요.",
		"Uma pessoa de cada vez.", "Una persona cada vez.",
		"Une seule personne à la fois.", "Bitte einzeln vortreten."},
	[HINT(OTHER_PHOTOGRAPH)] = {
		"Please use another photograph.", "請使用另一張照片。", "请使用另一张照片。",
		"別の写真を使用してください。", "다른 사진을 사용해 주세요.",
		"Utilize outra fotografia.", "Utilice otra fotografía.",
		"Utilisez une autre photographie.", "Bitte ein anderes Foto verwenden."},
	[HINT(SEE_OFFICER)] = {
		"Please go to an officer.", "請向職員求助。", "请向工作人员求助。",
		"係員のところへお進みください。", "담당 직원에게 가 주세요.",
		"Dirija-se a um agente.", "Diríjase a un agente.",
		"Adressez-vous à un agent.", "Bitte wenden Sie sich an das Personal."},
};
/* clang-format on */

Biomatch__V1__Hint *hint_make(struct service_call *call, Biomatch__V1__HintKind kind)
{
	const struct policy_purpose *purpose = call->purpose;
	const size_t n = purpose->n_languages ? purpose->n_languages : POLICY_DEFAULT_LANGUAGES;
	Biomatch__V1__Hint *hint = call_message(call, &biomatch__v1__hint__descriptor);

	if (!hint || !(hint->texts = call_alloc(call, n * sizeof(*hint->texts))))
		return NULL;
	hint->kind = kind;
	for (; hint->n_texts < n; hint->n_texts++) {
		const size_t at = purpose->n_languages
					  ? policy_language(purpose->languages[hint->n_texts])
					  : hint->n_texts;
		Biomatch__V1__HintText *text =
			call_message(call, &biomatch__v1__hint_text__descriptor);

		if (!text)
			return NULL;
		text->language = (char *)(uintptr_t)policy_languages[at];
		text->text = (char *)(uintptr_t)hint_texts[kind][at];
		hint->texts[hint->n_texts] = text;
	}
	return hint;
}
