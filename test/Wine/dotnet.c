// The command dotnet.exe, which the runtime's packages lack. It gives its arguments to the hostfxr.dll in its folder.
#include <windows.h>
#include <stdio.h>

#define LONGEST_PATH 4096

typedef int (*hostfxr_main)(int count, wchar_t **arguments, wchar_t *host, wchar_t *root, wchar_t *application);

int wmain(int count, wchar_t **arguments)
{
    static wchar_t host[LONGEST_PATH], root[LONGEST_PATH], application[LONGEST_PATH];
    GetModuleFileNameW(NULL, host, LONGEST_PATH);
    wcscpy(root, host);
    wcsrchr(root, L'\\')[1] = L'\0';
    swprintf(application, LONGEST_PATH, L"%lsdotnet.dll", root);

    hostfxr_main run = (hostfxr_main)GetProcAddress(LoadLibraryW(L"hostfxr.dll"), "hostfxr_main_startupinfo");
    if (run == NULL)
    {
        fwprintf(stderr, L"%lshostfxr.dll cannot be loaded. Run test/Wine/install.\n", root);
        return 1;
    }

    return run(count, arguments, host, root, application);
}
