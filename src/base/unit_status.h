/* The line that `systemctl status` shows for this process. Thread: any. */
#ifndef BASE_UNIT_STATUS_H
#define BASE_UNIT_STATUS_H

#include <systemd/sd-daemon.h>

/* Does nothing outside systemd. The text is one line. */
static inline void unit_status_set(const char *text)
{
	(void)sd_notifyf(0, "STATUS=%s", text);
}

#endif
