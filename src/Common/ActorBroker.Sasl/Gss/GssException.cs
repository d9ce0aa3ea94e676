namespace ActorBroker.Sasl.Gss;

/// <summary>Kerberos has refused something. The message is the library's, for the log.</summary>
internal sealed class GssException(string message, uint reason = 0) : Exception(message)
{
    private const int OfTheCall = 1;
    private const int OfTheMechanism = 2;

    /// <summary>Errors of Kerberos (RFC 4120, section 7.5.9) begin here.</summary>
    private const uint FirstError = 0x96c73a00;
    private const uint TicketNotYetValid = FirstError + 33;
    private const uint Replay = FirstError + 34;
    private const uint KdcUnreachable = FirstError + 156;

    /// <summary>Whether the same may succeed when it is tried again: the login was seen before, or clocks differ a little, or nobody gives out tickets just now.</summary>
    public bool IsTransient => reason is TicketNotYetValid or Replay or KdcUnreachable;

    /// <param name="major">What the call has returned. Its lower half are remarks, as that another call has to follow.</param>
    /// <param name="minor">The reason by Kerberos.</param>
    public static void ThrowIf(uint major, uint minor)
    {
        if (major >> 16 != 0)
        {
            // The first says no more than that there was an error, where the second knows it.
            var text = minor == 0 ? Text(major, OfTheCall) : Text(minor, OfTheMechanism);
            throw new GssException(text is "" or "Success" or "Unknown error" ? Text(major, OfTheCall) : text, minor);
        }
    }

    private static string Text(uint status, int kind)
    {
        var next = 0u;
        return GssNative.DisplayStatus(out _, status, kind, GssOid.Kerberos, ref next, out var text) == 0 ? text.TakeText() : $"error {status:x}";
    }
}
