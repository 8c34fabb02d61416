#include "states.h"

#include <stdbool.h>
#include <string.h>

/* ISO 3166-1: a state's three letters, then its two. */
static const char iso[] =
	"ABWAW AFGAF AGOAO AIAAI ALAAX ALBAL ANDAD AREAE ARGAR ARMAM ASMAS ATAAQ ATFTF ATGAG AUSAU "
	"AUTAT AZEAZ BDIBI BELBE BENBJ BESBQ BFABF BGDBD BGRBG BHRBH BHSBS BIHBA BLMBL BLRBY BLZBZ "
	"BMUBM BOLBO BRABR BRBBB BRNBN BTNBT BVTBV BWABW CAFCF CANCA CCKCC CHECH CHLCL CHNCN CIVCI "
	"CMRCM CODCD COGCG COKCK COLCO COMKM CPVCV CRICR CUBCU CUWCW CXRCX CYMKY CYPCY CZECZ DEUDE "
	"DJIDJ DMADM DNKDK DOMDO DZADZ ECUEC EGYEG ERIER ESHEH ESPES ESTEE ETHET FINFI FJIFJ FLKFK "
	"FRAFR FROFO FSMFM GABGA GBRGB GEOGE GGYGG GHAGH GIBGI GINGN GLPGP GMBGM GNBGW GNQGQ GRCGR "
	"GRDGD GRLGL GTMGT GUFGF GUMGU GUYGY HKGHK HMDHM HNDHN HRVHR HTIHT HUNHU IDNID IMNIM INDIN "
	"IOTIO IRLIE IRNIR IRQIQ ISLIS ISRIL ITAIT JAMJM JEYJE JORJO JPNJP KAZKZ KENKE KGZKG KHMKH "
	"KIRKI KNAKN KORKR KWTKW LAOLA LBNLB LBRLR LBYLY LCALC LIELI LKALK LSOLS LTULT LUXLU LVALV "
	"MACMO MAFMF MARMA MCOMC MDAMD MDGMG MDVMV MEXMX MHLMH MKDMK MLIML MLTMT MMRMM MNEME MNGMN "
	"MNPMP MOZMZ MRTMR MSRMS MTQMQ MUSMU MWIMW MYSMY MYTYT NAMNA NCLNC NERNE NFKNF NGANG NICNI "
	"NIUNU NLDNL NORNO NPLNP NRUNR NZLNZ OMNOM PAKPK PANPA PCNPN PERPE PHLPH PLWPW PNGPG POLPL "
	"PRIPR PRKKP PRTPT PRYPY PSEPS PYFPF QATQA REURE ROURO RUSRU RWARW SAUSA SDNSD SENSN SGPSG "
	"SGSGS SHNSH SJMSJ SLBSB SLESL SLVSV SMRSM SOMSO SPMPM SRBRS SSDSS STPST SURSR SVKSK SVNSI "
	"SWESE SWZSZ SXMSX SYCSC SYRSY TCATC TCDTD TGOTG THATH TJKTJ TKLTK TKMTM TLSTL TONTO TTOTT "
	"TUNTN TURTR TUVTV TWNTW TZATZ UGAUG UKRUA UMIUM URYUY USAUS UZBUZ VATVA VCTVC VENVE VGBVG "
	"VIRVI VNMVN VUTVU WLFWF WSMWS YEMYE ZAFZA ZMBZM ZWEZW ";

/* What Doc 9303-3 adds, and states whose certificates name another country than ISO 3166 does. */
static const char others[] =
	"D  DE CHNHK CHNMO EUEEU GBDGB GBNGB GBOGB GBPGB GBSGB GBRUK GRCEL RKSKS RKSXK "
	"UNAUN UNAZZ UNKUN UNKZZ UNOUN UNOZZ ZIMZW ";

#define STATE 3u
#define ROW   6u

/* A code that ISO 3166 leaves to its users: organisations that issue documents have such. */
static bool states_is_free(const char *country)
{
	return *country == 'X' || !memcmp(country, "AA", 2) || !memcmp(country, "ZZ", 2) ||
	       (*country == 'Q' && country[1] >= 'M');
}

static enum states_relation states_look_up(const char *table, const char *state,
					   const char *country)
{
	enum states_relation relation = STATES_UNKNOWN;

	for (; *table; table += ROW) {
		if (memcmp(table, state, STATE) != 0)
			continue;
		if (!memcmp(table + STATE, country, 2))
			return STATES_SAME;
		relation = STATES_OTHER;
	}
	return relation;
}

enum states_relation states_compare(const char state[3], const char country[2])
{
	enum states_relation standard = states_look_up(iso, state, country);
	enum states_relation added = states_look_up(others, state, country);

	if (standard == STATES_SAME || added == STATES_SAME)
		return STATES_SAME;
	if (standard == STATES_OTHER || added == STATES_OTHER)
		return STATES_OTHER;
	return *state == 'X' && states_is_free(country) ? STATES_SAME : STATES_UNKNOWN;
}

bool states_has_country(const char country[2])
{
	const char end[] = {country[0], country[1], ' ', '\0'};

	return states_is_free(country) || strstr(iso, end) || strstr(others, end);
}
