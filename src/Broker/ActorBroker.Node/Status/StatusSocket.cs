using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using ActorBroker.Model.Figures;
using ActorBroker.Model.Options;
using ActorBroker.Node.Status;
using ActorBroker.Storage.Files;

namespace ActorBroker.Node.Status;

/// <summary>
/// Answers whoever connects to the Unix socket in a data directory, and ends the connection: one line asks for a group by its id, for a right with a <see cref="RightQuestion"/>, for settings by a mark, or, when it is empty, for what may be known of a node that
/// does not serve yet. Who may enter the directory may ask. One thread of its own, since a node that recovers has no other to spare.
/// </summary>
public sealed class StatusSocket : IDisposable
{
    /// <summary>The question for settings, which is the id of no group.</summary>
    internal const char SettingsMark = '\x2';

    /// <summary>Asks for the tree of actors; no group has such an id.</summary>
    internal const string ActorsQuestion = "\u0003actors";

    /// <summary>Requests the SCRAM credentials for a backup. Connecting needs write permission on the socket.</summary>
    internal const string CredentialsQuery = "\u0003credentials";

    internal const string EffectiveSettingsQuery = "\u0003settings";

    internal const string SelfReportQuery = "\u0003report";

    private const int AnswerTimeoutMs = 2_000;
    private const int StackBytes = 256 * 1024;

    /// <summary>How long the question may take, which comes with the connection.</summary>
    private const int QuestionTimeoutMs = 500;

    private const int MaxQuestionBytes = 4 * 1024;

    private readonly Socket listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
    private readonly string path;
    private readonly Func<string, byte[]> answer;
    private volatile bool disposed;

    /// <param name="directory">The data directory, locked by this process: a socket that is found there is one that an earlier process left.</param>
    /// <param name="answer">Makes the answer to a question.</param>
    public StatusSocket(string directory, Func<string, byte[]> answer)
    {
        path = Path.Combine(directory, LogFileNames.StatusSocket);
        this.answer = answer;
        try
        {
            File.Delete(path);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen();
        }
        catch
        {
            listener.Dispose();
            throw;
        }

        new Thread(Serve, StackBytes) { IsBackground = true, Name = "status" }.Start();
    }

    /// <summary>Asks the node that has a data directory; null when no node has it, or the node cannot be asked.</summary>
    public static NodeReport? Ask(string directory) => Ask(directory, "", NodeReportJson.Default.NodeReport);

    /// <summary>Asks the node that has a data directory for a group; null when no node has it, or the node cannot be asked.</summary>
    public static GroupReport? AskForGroup(string directory, string groupId) => Ask(directory, groupId, NodeReportJson.Default.GroupReport);

    /// <summary>Asks the node that has a data directory for the tree of its actors; null when no node has it, or the node cannot be asked.</summary>
    public static string? AskForActors(string directory) => Ask(directory, ActorsQuestion, NodeReportJson.Default.String);

    /// <summary>Asks the node that has a data directory whether somebody may do something, and why; null when no node has it, or the node cannot be asked.</summary>
    public static RightReport? AskForRight(string directory, RightQuestion question) =>
        Ask(directory, RightQuestion.Mark + JsonSerializer.Serialize(question, NodeReportJson.Default.RightQuestion), NodeReportJson.Default.RightReport);

    /// <summary>Asks the node that has a data directory what is set on it, and what a restart would change; null when no node has it, or the node cannot say.</summary>
    public static SettingsReport? AskForSettings(string directory) => Ask(directory, SettingsMark.ToString(), NodeReportJson.Default.SettingsReport);

    /// <summary>Returns the credentials known to the node in a data directory, or null if no node is serving there.</summary>
    internal static CredentialExport? ExportCredentials(string directory) =>
        Ask(directory, CredentialsQuery, CredentialExportJson.Default.CredentialExport);

    /// <summary>Returns the effective settings of the node in a data directory as a list of one; null if no node reports them.</summary>
    internal static IReadOnlyList<NodeSettingsReport>? AskForEffectiveSettings(string directory) =>
        Ask(directory, EffectiveSettingsQuery, NodeSettingsJson.Default.IReadOnlyListNodeSettingsReport);

    /// <summary>Returns the report of the node in a data directory; null if no node there publishes one.</summary>
    internal static SelfReport? AskForSelfReport(string directory) =>
        Ask(directory, SelfReportQuery, SelfReportJson.Default.IReadOnlyListSelfReport) is [var report] ? report : null;

    public void Dispose()
    {
        if (disposed)
        {
            return;
        }

        disposed = true;
        listener.Dispose();
        File.Delete(path);
    }

    private static T? Ask<T>(string directory, string question, JsonTypeInfo<T> type)
        where T : class
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified) { ReceiveTimeout = AnswerTimeoutMs * 2 };
        try
        {
            socket.Connect(new UnixDomainSocketEndPoint(Path.Combine(directory, LogFileNames.StatusSocket)));
            using var stream = new NetworkStream(socket);
            stream.Write(Encoding.UTF8.GetBytes(question + "\n"));
            return JsonSerializer.Deserialize(stream, type);
        }
        catch (Exception e) when (e is SocketException or IOException or JsonException or ArgumentException)
        {
            return null;
        }
    }

    private void Serve()
    {
        while (!disposed)
        {
            try
            {
                using var client = listener.Accept();
                client.SendTimeout = AnswerTimeoutMs;
                client.Send(answer(ReadQuestion(client)));
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The one who asked is gone, or the node ends.
            }
        }
    }

    private static string ReadQuestion(Socket client)
    {
        client.ReceiveTimeout = QuestionTimeoutMs;
        var question = new byte[MaxQuestionBytes];
        var length = 0;
        while (length < question.Length && client.Receive(question, length, question.Length - length, SocketFlags.None) is > 0 and var received)
        {
            length += received;
            if (question[length - 1] == '\n')
            {
                return Encoding.UTF8.GetString(question, 0, length - 1);
            }
        }

        return "";
    }
}
