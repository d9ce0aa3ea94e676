using System.Net.Sockets;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Protocol;

namespace ActorBroker;

/// <summary>Words an exception for a command's user. Kafka's error codes stay, for scripts, unless they are class names.</summary>
internal static partial class ErrorText
{
    /// <summary>The text "HTTP", read as the size of a Kafka response.</summary>
    private const string HttpFrame = "a frame of 1213486160 bytes";

    public static string Of(Exception error)
    {
        var text = ProgrammersTerms().Replace(error.Message, "");
        return error switch
        {
            KafkaException { Error: ErrorCode.NetworkException } when text.Contains(HttpFrame, StringComparison.Ordinal) =>
                $"{text[..text.IndexOf(": ", StringComparison.Ordinal)]}: that port speaks HTTP, as the console's does. "
                + "Pass a broker's Kafka port, usually 9092, with --bootstrap-server.",
            KafkaException { Error: ErrorCode.NetworkException } when error.GetBaseException() is SocketException
                { SocketErrorCode: SocketError.ConnectionRefused } =>
                $"{text}. Start a node with 'actorbroker start', or name a running broker with --bootstrap-server.",
            _ => text,
        };
    }

    [GeneratedRegex(@"\b[A-Z_]+_EXCEPTION: | \(Parameter '\w+'\)")]
    private static partial Regex ProgrammersTerms();
}
