using System.Runtime.InteropServices;
using System.Text;

namespace ActorBroker.Sasl.Gss;

/// <summary><c>gss_buffer_desc</c>: bytes of ours for the length of a call, or bytes of the library's that <see cref="Take"/> gives back.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct GssBuffer(byte* value, int length)
{
    private readonly nuint length = (nuint)length;
    private readonly byte* value = value;

    /// <summary>A copy of what the library has written.</summary>
    public byte[] Take()
    {
        var bytes = value is null ? [] : new ReadOnlySpan<byte>(value, checked((int)length)).ToArray();
        _ = GssNative.ReleaseBuffer(out _, ref this);
        return bytes;
    }

    public string TakeText() => Encoding.UTF8.GetString(Take());
}

/// <summary><c>gss_OID_desc</c>: what a mechanism or a kind of name is called.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly unsafe struct GssOid
{
    private readonly uint length;
    private readonly byte* elements;

    /// <summary>Never given back: there are four.</summary>
    private GssOid(ReadOnlySpan<byte> bytes)
    {
        length = (uint)bytes.Length;
        elements = (byte*)NativeMemory.Alloc(length);
        bytes.CopyTo(new Span<byte>(elements, bytes.Length));
    }

    /// <summary>The mechanism: Kerberos 5 (RFC 4121), and so none that is only negotiated.</summary>
    public static GssOid Kerberos { get; } = new([0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02]);

    /// <summary>A user without a realm.</summary>
    public static GssOid User { get; } = new([0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x01, 0x01]);

    /// <summary><c>service</c> for any host, or <c>service@host</c>.</summary>
    public static GssOid Service { get; } = new([0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x01, 0x04]);

    /// <summary>A principal as Kerberos writes it.</summary>
    public static GssOid Principal { get; } = new([0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 0x01, 0x02, 0x02, 0x01]);
}

/// <summary><c>gss_OID_set_desc</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly unsafe struct GssList(GssOid* elements, int count)
{
    private readonly nuint count = (nuint)count;
    private readonly GssOid* elements = elements;
}

/// <summary><c>gss_key_value_element_desc</c>: two texts that end with a zero.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly struct GssPair(nint key, nint value)
{
    public nint Key { get; } = key;

    public nint Value { get; } = value;
}

/// <summary><c>gss_key_value_set_desc</c>.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly unsafe struct GssPairs(GssPair* elements, int count)
{
    private readonly uint count = (uint)count;
    private readonly GssPair* elements = elements;
}
