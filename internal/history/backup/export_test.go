package backup

const MinFilterWords, MaxFilterWords = minFilterWords, maxFilterWords

var NewMailFilter, WarnOfRestore = newMailFilter, warnOfRestore

func (f mailFilter) Add(handle, id string)          { f.add(handle, id) }
func (f mailFilter) MayHave(handle, id string) bool { return f.mayHave(handle, id) }
