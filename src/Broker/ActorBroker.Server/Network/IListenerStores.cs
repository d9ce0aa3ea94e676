using ActorBroker.Model.Options;

namespace ActorBroker.Server.Network;

/// <summary>What the encrypted listeners of this node prove themselves with, as it is seen by who changes settings.</summary>
public interface IListenerStores
{
    /// <summary>Why a listener cannot go on with other settings; null when it can, or is not encrypted. Reads files.</summary>
    string? ProblemOf(string listener, TlsOptions next);

    /// <summary>Goes by the latest settings, and looks at the files. New connections get what is in them when this returns.</summary>
    void Reload();
}
