using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Sasl.Gss;

/// <summary>A name as the library has it.</summary>
internal sealed class GssName : SafeHandle
{
    public GssName(nint name)
        : base(0, ownsHandle: true) => SetHandle(name);

    public override bool IsInvalid => handle == 0;

    /// <exception cref="GssException">The text is no such name.</exception>
    public static unsafe GssName Of(string text, in GssOid type)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        fixed (byte* start = bytes)
        {
            var major = GssNative.ImportName(out var minor, new GssBuffer(start, bytes.Length), type, out var name);
            GssException.ThrowIf(major, minor);
            return new GssName(name);
        }
    }

    /// <summary>The realm of names that have none; null when the machine has no such realm.</summary>
    public static string? DefaultRealm()
    {
        try
        {
            using var user = Of("user", GssOid.User);
            var major = GssNative.CanonicalizeName(out var minor, user, GssOid.Kerberos, out var canonical);
            GssException.ThrowIf(major, minor);
            using var name = new GssName(canonical);
            var text = name.Text();
            return text.Contains('@') ? text[(text.LastIndexOf('@') + 1)..] : null;
        }
        catch (GssException)
        {
            return null;
        }
    }

    /// <summary>As Kerberos writes it: <c>name/host@REALM</c>.</summary>
    public string Text()
    {
        var major = GssNative.DisplayName(out var minor, this, out var text, 0);
        GssException.ThrowIf(major, minor);
        return text.TakeText();
    }

    protected override bool ReleaseHandle() => GssNative.ReleaseName(out _, ref handle) == 0;
}
