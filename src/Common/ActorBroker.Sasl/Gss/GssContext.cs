using System.Runtime.InteropServices;

namespace ActorBroker.Sasl.Gss;

/// <summary>A login by the library. Whoever leaves in the middle of one leaves it to the garbage collector.</summary>
/// <param name="credential">Of this side. That of a client is disposed of with the login, a server has one for all.</param>
/// <param name="target">The service that a client wants, disposed of with the login; null on the server's side.</param>
internal sealed class GssContext(GssCredential credential, GssName? target = null) : SafeHandle(0, ownsHandle: true), IGssContext
{
    private const uint GoesOn = 1;

    /// <summary>The server has to prove who it is.</summary>
    private const uint Mutual = 2;
    private const uint Signs = 32;

    public override bool IsInvalid => handle == 0;

    public bool IsEstablished { get; private set; }

    public string Client { get; private set; } = "";

    public unsafe byte[] Step(ReadOnlySpan<byte> token)
    {
        fixed (byte* start = token)
        {
            var buffer = new GssBuffer(start, token.Length);
            return target is null ? Accept(buffer) : Initiate(buffer, target);
        }
    }

    public unsafe byte[] Wrap(ReadOnlySpan<byte> message)
    {
        fixed (byte* start = message)
        {
            var major = GssNative.Wrap(out var minor, Established(), 0, 0, new GssBuffer(start, message.Length), 0, out var token);
            GssException.ThrowIf(major, minor);
            GC.KeepAlive(this);
            return token.Take();
        }
    }

    public unsafe byte[] Unwrap(ReadOnlySpan<byte> token)
    {
        fixed (byte* start = token)
        {
            var major = GssNative.Unwrap(out var minor, Established(), new GssBuffer(start, token.Length), out var message, 0, 0);
            GssException.ThrowIf(major, minor);
            GC.KeepAlive(this);
            return message.Take();
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        if (disposing && target is not null)
        {
            target.Dispose();
            credential.Dispose();
        }
    }

    protected override bool ReleaseHandle() => GssNative.DeleteContext(out _, ref handle, 0) == 0;

    private byte[] Accept(GssBuffer token)
    {
        var major = GssNative.Accept(out var minor, ref handle, credential, token, 0, out var peer, 0, out var answer, out _, 0, 0);
        using var name = new GssName(peer);
        var bytes = answer.Take();
        GssException.ThrowIf(major, minor);
        IsEstablished = (major & GoesOn) == 0;
        Client = IsEstablished ? name.Text() : "";
        return bytes;
    }

    private byte[] Initiate(GssBuffer token, GssName service)
    {
        var major = GssNative.Initiate(out var minor, credential, ref handle, service, GssOid.Kerberos, Mutual | Signs, 0, 0, token, 0, out var answer, out var flags, 0);
        var bytes = answer.Take();
        GssException.ThrowIf(major, minor);
        IsEstablished = (major & GoesOn) == 0;
        return !IsEstablished || (flags & Mutual) != 0 ? bytes : throw new GssException("the server did not authenticate itself");
    }

    private nint Established() => IsEstablished ? handle : throw new GssException("the security context is not established yet");
}
