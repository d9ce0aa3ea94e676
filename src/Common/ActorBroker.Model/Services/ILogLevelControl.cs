using ActorBroker.Model.Options;

namespace ActorBroker.Model.Services;

/// <summary>A logger factory whose levels can change at run time.</summary>
internal interface ILogLevelControl
{
    void SetLevel(string category, LogSeverity level);
}
