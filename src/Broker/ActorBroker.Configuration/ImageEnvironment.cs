using System.Collections;
using ActorBroker.Model.Text;

namespace ActorBroker.Configuration;

/// <summary>The variables and files of a container that runs our image. It tracks which variables have been read.</summary>
internal sealed class ImageEnvironment
{
    /// <summary>The variable that the image sets to <c>true</c>. Without it, the variables of other images mean nothing.</summary>
    public const string Marker = "ACTORBROKER_IMAGE";

    private readonly SortedDictionary<string, string> variables = new(StringComparer.Ordinal);
    private readonly HashSet<string> taken = [];
    private readonly SettingsDocument document;
    private readonly string root;

    private ImageEnvironment(SettingSources sources, SettingsDocument document)
    {
        this.document = document;
        foreach (DictionaryEntry variable in sources.Environment)
        {
            if (variable is { Key: string name, Value: string { Length: > 0 } value } && !IsServiceLink(name, value))
            {
                variables[name] = value;
            }
        }

        // Tests that run the program as the image does set the variable, to keep this machine's files out of it.
        root = Take("ACTORBROKER_IMAGE_ROOT") ?? sources.ImageRoot;
    }

    /// <summary>Returns null outside the image.</summary>
    public static ImageEnvironment? Find(SettingSources sources, SettingsDocument document) =>
        sources.Environment.Contains(Marker) && sources.Environment[Marker] is "true" ? new(sources, document) : null;

    /// <summary>Returns the environment of a node outside the image, whose variables may be meant for other programs.</summary>
    public static ImageEnvironment OfHost(SettingSources sources, SettingsDocument document) => new(sources, document) { IsHost = true };

    /// <summary>Gets whether the node runs outside the image, where <see cref="Fail"/> only warns.</summary>
    public bool IsHost { get; private init; }

    public SecurityGuard Security => document.Security;

    /// <summary>Returns the container's mount points.</summary>
    public List<string> ReadMounts() => [.. ReadMountInfo().Select(static fields => fields[4])];

    /// <summary>Returns the fields of each mount, as proc_pid_mountinfo(5) lists them.</summary>
    public IEnumerable<string[]> ReadMountInfo() => !File.Exists(PathOf("/proc/self/mountinfo")) ? []
        : File.ReadLines(PathOf("/proc/self/mountinfo")).Select(static line => line.Split(' ')).Where(static fields => fields.Length > 4);

    public bool Has(string name) => variables.ContainsKey(name);

    public void Remove(string name) => variables.Remove(name);

    /// <summary>Returns a variable's value, and marks it as read. An empty variable counts as unset.</summary>
    public string? Take(string name)
    {
        taken.Add(name);
        return variables.GetValueOrDefault(name);
    }

    /// <summary>Returns a variable's value, or the content of the file that its <c>_FILE</c> variant names.</summary>
    public string? TakeSecret(string name)
    {
        var value = Take(name);
        return Take($"{name}_FILE") is { } file ? Read($"{name}_FILE", file)?.TrimEnd('\r', '\n') : value;
    }

    /// <summary>Returns the names with a prefix that have not been read.</summary>
    public List<string> Remaining(string prefix) =>
        [.. variables.Keys.Where(name => name.StartsWith(prefix, StringComparison.Ordinal) && !taken.Contains(name))];

    /// <summary>Returns the location of an absolute path of the container.</summary>
    public string PathOf(string path) => root is "" ? path : Path.Join(root, path);

    /// <summary>Returns the location of the first of these files that exists and is not empty. An unreadable one is an error.</summary>
    public string? FindFile(params string[] paths) => paths.Select(PathOf).FirstOrDefault(HasContent);

    /// <summary>Returns the text of a file that a variable names. A failure is reported, and returns null.</summary>
    public string? Read(string variable, string path)
    {
        try
        {
            return TextInput.ReadText(PathOf(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Fail(variable, $"failed to read {path}: {error.Message}");
            return null;
        }
    }

    public void Fail(string variable, string message) => (IsHost ? document.Warnings : document.Problems).Add($"{variable}: {message}");

    public void Warn(string variable, string message) => document.Warnings.Add($"{variable}: {message}");

    /// <summary>Returns the property for a name without its prefix. One underscore is a dot, two are one, and three are a hyphen.</summary>
    public static string PropertyName(string name) => name.ToLowerInvariant().Replace('_', '.').Replace("...", "-").Replace("..", "_");

    /// <summary>File.Exists is false in a directory that the user may not read, which would hide a file with security settings.</summary>
    private bool HasContent(string path)
    {
        try
        {
            using var file = File.OpenRead(path);
            return file.Length > 0;
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Fail(path, $"{error.Message} Mount a file that the container's user (1654 by default) may read, or set user: to its owner.");
            return false;
        }
    }

    /// <summary>Returns whether Kubernetes, or a Docker link, added the variable for a service with a name such as <c>kafka</c>.</summary>
    private static bool IsServiceLink(string name, string value) =>
        name.EndsWith("_SERVICE_HOST", StringComparison.Ordinal) || name.Contains("_SERVICE_PORT", StringComparison.Ordinal)
        || (name.EndsWith("_PORT", StringComparison.Ordinal) && value.Split("://") is ["tcp" or "udp" or "sctp", _])
        || name.Split("_PORT_") is [.., _, [>= '0' and <= '9', ..]];
}
