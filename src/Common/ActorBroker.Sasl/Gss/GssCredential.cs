using System.Runtime.InteropServices;

namespace ActorBroker.Sasl.Gss;

/// <summary>Keys of a service, or tickets of a client. Many logins may use one at the same time.</summary>
internal sealed class GssCredential : SafeHandle
{
    private const int Initiates = 1;
    private const int Accepts = 2;
    private const uint Indefinitely = uint.MaxValue;

    private GssCredential()
        : base(0, ownsHandle: true)
    {
    }

    public override bool IsInvalid => handle == 0;

    /// <summary>The keys of a service. The file is read for each login: it may get other keys at any time.</summary>
    /// <param name="keyTab">The file; null for the machine's own.</param>
    /// <param name="service">Null for every service in it.</param>
    /// <exception cref="GssException">There are none.</exception>
    public static GssCredential OfService(string? keyTab, GssName? service) => Acquire(service, Accepts, ("keytab", keyTab));

    /// <summary>The tickets of a client.</summary>
    /// <param name="cache">Where they are; null for the user's own.</param>
    /// <param name="keyTab">A file with the client's key, by which they are got and renewed; null when they are there.</param>
    /// <param name="client">Null for whoever has them.</param>
    /// <exception cref="GssException">There are none, and none to be had.</exception>
    public static GssCredential OfClient(string? cache, string? keyTab, GssName? client) => Acquire(client, Initiates, ("ccache", cache), ("client_keytab", keyTab));

    protected override bool ReleaseHandle() => GssNative.ReleaseCredential(out _, ref handle) == 0;

    private static unsafe GssCredential Acquire(GssName? name, int usage, params (string Key, string? Value)[] places)
    {
        var pairs = places.Where(static place => place.Value is not null)
            .Select(static place => new GssPair(Marshal.StringToCoTaskMemUTF8(place.Key), Marshal.StringToCoTaskMemUTF8(place.Value))).ToArray();
        var (credential, mechanism) = (new GssCredential(), GssOid.Kerberos);
        try
        {
            fixed (GssPair* elements = pairs)
            {
                var major = GssNative.AcquireCredential(
                    out var minor, name?.DangerousGetHandle() ?? 0, Indefinitely, new GssList(&mechanism, 1), usage, new GssPairs(elements, pairs.Length), out credential.handle, 0, 0);
                GssException.ThrowIf(major, minor);
                GC.KeepAlive(name);
                return credential;
            }
        }
        finally
        {
            foreach (var pair in pairs)
            {
                Marshal.FreeCoTaskMem(pair.Key);
                Marshal.FreeCoTaskMem(pair.Value);
            }
        }
    }
}
