/* Let User-Mode Linux 6.1 run on a processor with AMX. It is preloaded into that kernel.
 *
 * The kernel restores a process's registers from a buffer of a fixed size, which ends before those
 * of AMX. The host accepts only a whole set, so the first process dies with EFAULT. No process of
 * a machine uses AMX, so zeros complete the set. The kernel calls this from one thread.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/types.h>
#include <sys/uio.h>

static long (*next_ptrace)(int, pid_t, void *, void *);
static char registers[16384]; /* The host reads only as much as it needs: 11008 bytes with AMX. */

__attribute__((constructor)) static void find_ptrace(void)
{
    next_ptrace = dlsym(RTLD_NEXT, "ptrace");
}

long ptrace(int request, pid_t pid, void *address, void *data)
{
    struct iovec *given = data, whole = {registers, sizeof registers};

    if (request != PTRACE_SETREGSET || (long)address != NT_X86_XSTATE
        || given->iov_len > sizeof registers)
        return next_ptrace(request, pid, address, data);
    memcpy(registers, given->iov_base, given->iov_len);
    return next_ptrace(request, pid, address, &whole);
}
