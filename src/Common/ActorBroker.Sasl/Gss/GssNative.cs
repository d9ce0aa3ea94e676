using System.Runtime.InteropServices;

namespace ActorBroker.Sasl.Gss;

/// <summary>
/// The functions of MIT's Kerberos that are needed (RFC 2744), by their own names. .NET's <c>NegotiateAuthentication</c> stands on the same library, but takes neither a key table nor the name
/// of the service, and does not say why a ticket is refused.
/// </summary>
internal static partial class GssNative
{
    private const string Library = "libgssapi_krb5.so.2";

    [LibraryImport(Library, EntryPoint = "gss_accept_sec_context")]
    public static partial uint Accept(out uint minor, ref nint context, GssCredential credential, in GssBuffer token, nint bindings, out nint peer, nint mechanism, out GssBuffer answer, out uint flags, nint time, nint delegated);

    [LibraryImport(Library, EntryPoint = "gss_init_sec_context")]
    public static partial uint Initiate(
        out uint minor, GssCredential credential, ref nint context, GssName target, in GssOid mechanism, uint wanted, uint time, nint bindings, in GssBuffer token, nint actual, out GssBuffer answer, out uint flags, nint left);

    [LibraryImport(Library, EntryPoint = "gss_delete_sec_context")]
    public static partial uint DeleteContext(out uint minor, ref nint context, nint token);

    [LibraryImport(Library, EntryPoint = "gss_wrap")]
    public static partial uint Wrap(out uint minor, nint context, int encrypts, uint quality, in GssBuffer message, nint encrypted, out GssBuffer token);

    [LibraryImport(Library, EntryPoint = "gss_unwrap")]
    public static partial uint Unwrap(out uint minor, nint context, in GssBuffer token, out GssBuffer message, nint encrypted, nint quality);

    [LibraryImport(Library, EntryPoint = "gss_acquire_cred_from")]
    public static partial uint AcquireCredential(out uint minor, nint name, uint time, in GssList mechanisms, int usage, in GssPairs store, out nint credential, nint actual, nint left);

    [LibraryImport(Library, EntryPoint = "gss_release_cred")]
    public static partial uint ReleaseCredential(out uint minor, ref nint credential);

    [LibraryImport(Library, EntryPoint = "gss_import_name")]
    public static partial uint ImportName(out uint minor, in GssBuffer text, in GssOid type, out nint name);

    [LibraryImport(Library, EntryPoint = "gss_canonicalize_name")]
    public static partial uint CanonicalizeName(out uint minor, GssName name, in GssOid mechanism, out nint canonical);

    [LibraryImport(Library, EntryPoint = "gss_display_name")]
    public static partial uint DisplayName(out uint minor, GssName name, out GssBuffer text, nint type);

    [LibraryImport(Library, EntryPoint = "gss_release_name")]
    public static partial uint ReleaseName(out uint minor, ref nint name);

    [LibraryImport(Library, EntryPoint = "gss_display_status")]
    public static partial uint DisplayStatus(out uint minor, uint status, int kind, in GssOid mechanism, ref uint next, out GssBuffer text);

    [LibraryImport(Library, EntryPoint = "gss_release_buffer")]
    public static partial uint ReleaseBuffer(out uint minor, ref GssBuffer buffer);
}
